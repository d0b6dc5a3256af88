import { explainRejectedPermission, putPermission } from '../api/permissions.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { text, vhost } from '../cli/flags/input.ts';
import { allowMessageLoss } from '../cli/flags/scripts.ts';
import { nothing, type Result } from '../format/result.ts';
import { permissionLosses } from '../losses/permission-losses.ts';
import type { Loss } from '../queues/loss.ts';
import { permissionChangeText } from '../versions/permission-changes.ts';

export default class SetPermissions extends BaseCommand<typeof SetPermissions> {
  static override readonly section = 'access_control';
  static override summary = 'Sets what a user may configure, write and read in a virtual host';
  static override description = `${permissionChangeText} Setting the same patterns again closes nothing.`;
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'administrator' };
  static override hasData = false;
  static override args = {
    username: text('name of the user'),
    configure: text('regular expression for resources the user may declare and delete'),
    write: text('regular expression for resources the user may publish and bind to'),
    read: text('regular expression for resources the user may consume and bind from'),
  };
  static override flags = { vhost, ...allowMessageLoss };
  static override examples = ["rabbitctl set_permissions -p shop alice '^alice-' '.*' '.*'"];

  override banner(): Banner {
    return `Setting permissions for user "${this.args.username}" in vhost "${this.flags.vhost}" ...`;
  }

  override async sideEffects(httpError?: unknown): Promise<readonly Loss[]> {
    const { username, ...wanted } = this.args;
    return permissionLosses(this.context, { username, vhost: this.flags.vhost, wanted }, httpError);
  }

  async run(): Promise<Result> {
    const { api } = this.cluster;
    const { username: user, ...rights } = this.args;
    const { vhost } = this.flags;
    await explainRejectedPermission(api, putPermission(api, vhost, user, rights), { user, vhost });
    return nothing;
  }
}
