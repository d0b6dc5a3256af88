import { checkUserAndVhost, deletePermission } from '../api/permissions.ts';
import { isFound } from '../api/refusals.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { text, vhost } from '../cli/flags/input.ts';
import { allowMessageLoss, ifExists } from '../cli/flags/scripts.ts';
import { nothing, type Result } from '../format/result.ts';
import { permissionLosses } from '../losses/permission-losses.ts';
import type { Loss } from '../queues/loss.ts';
import { hasFeature } from '../versions/capabilities.ts';

export default class ClearPermissions extends BaseCommand<typeof ClearPermissions> {
  static override readonly section = 'access_control';
  static override summary = 'Revokes the permissions of a user in a virtual host';
  static override description =
    'The user can no longer connect to the virtual host. From RabbitMQ 4.3.9 and 4.4.2 its connections there are closed; before, its connected clients start to be refused. To undo this, use `set_permissions`; `list_user_permissions` shows the present patterns.';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'administrator' };
  static override hasData = false;
  static override risky = true;
  static override mayEndLogin = true;
  static override args = { username: text('name of the user') };
  static override flags = { vhost, ...ifExists('user'), ...allowMessageLoss };
  static override examples = ['rabbitctl clear_permissions -p shop alice'];

  override banner(): Banner {
    return `Clearing permissions for user "${this.args.username}" in vhost "${this.flags.vhost}" ...`;
  }

  override async sideEffects(httpError?: unknown): Promise<readonly Loss[]> {
    return permissionLosses(this.context, { username: this.args.username, vhost: this.flags.vhost }, httpError);
  }

  async run(): Promise<Result> {
    const { args, flags } = this;
    const { api } = this.cluster;
    if (await isFound(deletePermission(api, flags.vhost, args.username))) return nothing;
    // There were no permissions to clear, which is not an error.
    if (hasFeature((await this.version()).rabbitmq, 'clear_permissions_of_nobody')) return nothing;
    await checkUserAndVhost(api, { user: args.username, vhost: flags.vhost });
    return nothing;
  }
}
