import { deleteVhostLimits } from '../api/limits.ts';
import { mapNotFound } from '../api/refusals.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { vhost } from '../cli/flags/input.ts';
import { ifExists } from '../cli/flags/scripts.ts';
import { NothingToRemove } from '../errors.ts';
import { nothing, type Result } from '../format/result.ts';

export default class ClearVhostLimits extends BaseCommand<typeof ClearVhostLimits> {
  static override readonly section = 'virtual_hosts';
  static override summary = 'Removes all limits of a virtual host';
  static override description =
    'This also opens a virtual host that `move-vhost` or `migrate-queues finish` has closed with max-connections 0. To undo this, use `set_vhost_limits`; `list_vhost_limits` shows the present values. From RabbitMQ 4.3.8 and 4.4.1 on, HTTP needs the tag administrator.';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'policymaker' };
  static override hasData = false;
  static override risky = true;
  static override flags = { vhost, ...ifExists('parameter') };
  static override examples = ['rabbitctl clear_vhost_limits -p shop'];

  override banner(): Banner {
    return `Clearing vhost "${this.flags.vhost}" limits ...`;
  }

  async run(): Promise<Result> {
    await mapNotFound(
      deleteVhostLimits(this.cluster.api, this.flags.vhost),
      (cause) => new NothingToRemove(`virtual host "${this.flags.vhost}" has no limits`, { exitCode: 69, cause }),
    );
    return nothing;
  }
}
