import { parseObjectArgument } from '../api/json.ts';
import { putVhostLimits } from '../api/limits.ts';
import { mapNotFound, noSuchVhost, withRefusalExitCode } from '../api/refusals.ts';
import { getVhost } from '../api/vhosts.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { json, vhost } from '../cli/flags/input.ts';
import { nothing, type Result } from '../format/result.ts';

export default class SetVhostLimits extends BaseCommand<typeof SetVhostLimits> {
  static override readonly section = 'virtual_hosts';
  static override summary = 'Replaces the limits of a virtual host';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'administrator' };
  static override hasData = false;
  static override args = { definition: json('limits, as JSON: max-connections, max-queues') };
  static override flags = { vhost };
  static override examples = ['rabbitctl set_vhost_limits -p shop \'{"max-queues":100}\''];

  override banner(): Banner {
    return `Setting vhost limits to "${this.args.definition.text}" for vhost "${this.flags.vhost}" ...`;
  }

  async run(): Promise<Result> {
    const { args, flags } = this;
    const { api } = this.cluster;
    const limits = parseObjectArgument(args.definition, 'limits');
    await mapNotFound(getVhost(api, flags.vhost), noSuchVhost(flags.vhost));
    await withRefusalExitCode(putVhostLimits(api, flags.vhost, limits));
    return nothing;
  }
}
