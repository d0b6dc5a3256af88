import { ListCommand, type Needs } from '../cli/base-command.ts';
import { thisMachine } from '../config/addresses.ts';
import { readConfig } from '../config/config-file.ts';
import { resolveSettings, type Settings, type SettingsInput } from '../config/settings.ts';
import { ConfigError } from '../errors.ts';
import type { Result } from '../format/result.ts';
import { commandHere } from '../text/advice.ts';

export default class ListClusters extends ListCommand<typeof ListClusters> {
  static override readonly section = 'help';
  static override summary = 'Lists the clusters of the config file, and says which one is in use and why';
  static override needs: Needs = { via: 'local' };
  static override guide = 'docs/connect.md';
  static override readonly formatter = 'table';
  static override examples = ['rabbitctl list_clusters'];

  /** A wrong name in RABBITCTL_CLUSTER is a reason to ask for this list. */
  override withoutSettings(): boolean {
    return true;
  }

  async run(): Promise<Result> {
    const { flags, env, note } = this.context;
    const [config, machine] = [await readConfig(flags, env), await thisMachine(false)];
    const used = this.#inUse({ flags: { ...flags, nodes: undefined }, env, config, machine });
    if (config.clusters.size === 0)
      note(`No cluster is configured. To add one: ${commandHere(['rabbitctl', 'connect', 'HOST'])}`);
    else if (used?.isLocalByDefault && used.entry === undefined)
      note(`No cluster is in use. To choose one: ${commandHere(['rabbitctl', 'use-cluster', 'NAME'])}`);
    if (used !== undefined && used.entry === undefined && !used.isLocalByDefault)
      note(`Commands go to ${used.cluster.value} (${used.cluster.origin}), and use no cluster of the config file.`);
    for (const { origin, value } of used?.detour?.variables ?? [])
      note(`Commands refuse to run unless ${value} (${origin}) leads to ${used?.entry}.`);
    const rows = [...config.clusters.values()].map(({ name, nodes, vhost }) => {
      const { api } = resolveSettings({ flags: { cluster: name }, env: {}, config, machine }).nodes[0];
      const user = typeof api.username.value === 'string' ? api.username.value : '';
      return [name, used?.entry === name ? reasonOf(used) : '', api.url.value, user, vhost?.value ?? '/', nodes.length];
    });
    return { kind: 'rows', columns: ['name', 'in_use', 'url', 'user', 'vhost', 'nodes'], rows, streamed: false };
  }

  #inUse(input: SettingsInput): Settings | undefined {
    try {
      return resolveSettings(input);
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error;
      this.context.note(`Warning: ${error.message}`);
      return undefined;
    }
  }
}

/** The option or variable that selects the cluster, or `default`. */
function reasonOf({ cluster, nodes }: Settings): string {
  const { origin } = cluster.origin.startsWith('clusters.') ? nodes[0].name : cluster;
  return origin.startsWith('default ') ? 'default' : origin.replace(/^(flag|environment) /, '');
}
