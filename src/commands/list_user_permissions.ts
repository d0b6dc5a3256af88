import { listUserPermissions } from '../api/permissions.ts';
import { mapNotFound, noSuchUser } from '../api/refusals.ts';
import { type Banner, ListCommand, type Needs } from '../cli/base-command.ts';
import { text } from '../cli/flags/input.ts';
import type { Result } from '../format/result.ts';

export default class ListUserPermissions extends ListCommand<typeof ListUserPermissions> {
  static override readonly section = 'access_control';
  static override summary = 'Lists the permissions of a user in all virtual hosts';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'administrator' };
  static override readonly formatter = 'table';
  static override args = { username: text('name of the user') };
  static override examples = ['rabbitctl list_user_permissions alice'];

  override banner(): Banner {
    return `Listing permissions for user "${this.args.username}" ...`;
  }

  async run(): Promise<Result> {
    const permissions = await mapNotFound(
      listUserPermissions(this.cluster.api, this.args.username),
      noSuchUser(this.args.username, 69),
    );
    return {
      kind: 'rows',
      columns: ['vhost', 'configure', 'write', 'read'],
      rows: permissions.map(({ vhost = '', configure = '', write = '', read = '' }) => [vhost, configure, write, read]),
      streamed: false,
    };
  }
}
