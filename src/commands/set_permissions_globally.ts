import { explainRejectedPermission, putPermission } from '../api/permissions.ts';
import { isFound, mapNotFound, noSuchUser } from '../api/refusals.ts';
import { getUser } from '../api/users.ts';
import { getVhost, listVhosts } from '../api/vhosts.ts';
import { mapSideBySide } from '../async/side-by-side.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { text } from '../cli/flags/input.ts';
import { allowMessageLoss } from '../cli/flags/scripts.ts';
import { withPartialProgress } from '../cluster/explain-errors.ts';
import { DataError, NotOverHttp, Unavailable } from '../errors.ts';
import { nothing, type Result } from '../format/result.ts';
import { permissionLosses } from '../losses/permission-losses.ts';
import type { Loss } from '../queues/loss.ts';
import { permissionChangeText } from '../versions/permission-changes.ts';

export default class SetPermissionsGlobally extends BaseCommand<typeof SetPermissionsGlobally> {
  static override readonly section = 'access_control';
  static override summary = 'Sets what a user may configure, write and read in every existing virtual host';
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
  static override flags = allowMessageLoss;
  static override examples = ["rabbitctl set_permissions_globally alice '^alice-' '.*' '.*'"];

  override banner(): Banner {
    return `Setting permissions for user "${this.args.username}" in all virtual hosts ...`;
  }

  override async sideEffects(httpError?: unknown): Promise<readonly Loss[]> {
    const { username, ...wanted } = this.args;
    return permissionLosses(this.context, { username, wanted }, httpError);
  }

  async run(): Promise<Result> {
    const { api } = this.cluster;
    const { username: user, ...rights } = this.args;
    await mapNotFound(getUser(api, user), noSuchUser(user));
    const vhosts = (await listVhosts(api, ['name'])).map(({ name = '' }) => name);
    if (vhosts.includes('')) throw new NotOverHttp('HTTP cannot address a virtual host with an empty name');
    let done = 0;
    const setIn = async (vhost: string) => {
      try {
        await explainRejectedPermission(api, putPermission(api, vhost, user, rights), { user, vhost });
        done++;
      } catch (error) {
        // Otherwise the virtual host was deleted in the meantime.
        if (!(error instanceof DataError) || (await isFound(getVhost(api, vhost)))) throw error;
      }
    };
    try {
      // The first write goes alone, so that a refused pattern is sent only once.
      for (const part of [vhosts.slice(0, 1), vhosts.slice(1)]) await mapSideBySide(part, setIn);
    } catch (error) {
      // Unavailable triggers the fallback, and the node tool then sets all permissions.
      if (done === 0 || (error instanceof Unavailable && !this.settings.apiOnly.value)) throw error;
      throw withPartialProgress(error, `Permissions were set in ${done} of ${vhosts.length} virtual hosts.`);
    }
    return nothing;
  }
}
