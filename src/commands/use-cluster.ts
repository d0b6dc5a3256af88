import { BaseCommand, type Needs } from '../cli/base-command.ts';
import { text } from '../cli/flags/input.ts';
import { noSuchCluster } from '../config/choose-target.ts';
import { configPath } from '../config/config-file.ts';
import { EditableConfig } from '../config/editable-config.ts';
import { overridingVariable } from '../config/flags-and-env.ts';
import { type Result, value } from '../format/result.ts';

export default class UseCluster extends BaseCommand<typeof UseCluster> {
  static override readonly section = 'help';
  static override summary = 'Makes a cluster of the config file the default, in every shell that reads this file';
  static override needs: Needs = { via: 'local' };
  static override hasData = false;
  static override takesOutput = false;
  static override guide = 'docs/connect.md';
  static override args = { cluster: text('name of the cluster in the config file') };
  static override examples = ['rabbitctl use-cluster prod'];

  /** It must also mend a `default` that names no cluster. */
  override withoutSettings(): boolean {
    return true;
  }

  async run(): Promise<Result> {
    const { args, flags, env, note } = this.context;
    const name = args.cluster;
    const before = await EditableConfig.open(configPath(flags, env));
    const names = await before.clusterNames();
    if (!names.includes(name)) throw noSuchCluster(name, names, before.file);
    const after = await before.withDefault(name);
    const vhost = (await after.parse()).clusters.get(name)?.vhost?.value;
    if (!after.bytes.equals(before.bytes)) await after.save();
    const override = overridingVariable(env, name);
    if (override) note(`Warning: ${override} is set, and overrides the default. Unset it to use ${name}.`);
    return value(`The default cluster is ${name}${vhost === undefined ? '' : `, with the virtual host "${vhost}"`}.`);
  }
}
