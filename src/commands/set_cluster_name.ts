import { putClusterName } from '../api/overview.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { text } from '../cli/flags/input.ts';
import { nothing, type Result } from '../format/result.ts';

export default class SetClusterName extends BaseCommand<typeof SetClusterName> {
  static override readonly section = 'configuration';
  static override summary = 'Sets the cluster name';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'administrator' };
  static override hasData = false;
  static override args = { name: text('name of the cluster') };
  static override examples = ['rabbitctl set_cluster_name prod'];

  override banner(): Banner {
    return `Setting cluster name to ${this.args.name} ...`;
  }

  async run(): Promise<Result> {
    await putClusterName(this.cluster.api, this.args.name);
    return nothing;
  }
}
