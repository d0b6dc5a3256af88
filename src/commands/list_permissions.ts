import { listVhostPermissions } from '../api/permissions.ts';
import { mapNotFound, noSuchVhost } from '../api/refusals.ts';
import { type Banner, ListCommand, type Needs } from '../cli/base-command.ts';
import { vhost } from '../cli/flags/input.ts';
import { allVhosts } from '../cli/flags/scripts.ts';
import type { Result } from '../format/result.ts';

export default class ListPermissions extends ListCommand<typeof ListPermissions> {
  static override readonly section = 'access_control';
  static override summary = 'Lists the permissions of users in a virtual host';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'administrator' };
  static override readonly formatter = 'table';
  static override flags = { vhost, ...allVhosts('permissions') };
  static override examples = ['rabbitctl list_permissions'];

  override banner(): Banner {
    return `Listing permissions for vhost "${this.flags.vhost}" ...`;
  }

  async run(): Promise<Result> {
    const permissions = await mapNotFound(
      listVhostPermissions(this.cluster.api, this.flags.vhost),
      noSuchVhost(this.flags.vhost),
    );
    return {
      kind: 'rows',
      columns: ['user', 'configure', 'write', 'read'],
      rows: permissions.map(({ user = '', configure = '', write = '', read = '' }) => [user, configure, write, read]),
      streamed: false,
    };
  }
}
