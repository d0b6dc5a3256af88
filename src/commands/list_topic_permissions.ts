import { listVhostTopicPermissions } from '../api/permissions.ts';
import { mapNotFound, noSuchVhost } from '../api/refusals.ts';
import { type Banner, ListCommand, type Needs } from '../cli/base-command.ts';
import { vhost } from '../cli/flags/input.ts';
import { allVhosts } from '../cli/flags/scripts.ts';
import type { Result } from '../format/result.ts';

export default class ListTopicPermissions extends ListCommand<typeof ListTopicPermissions> {
  static override readonly section = 'access_control';
  static override summary = 'Lists the topic permissions of users in a virtual host';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'administrator' };
  static override readonly formatter = 'table';
  static override flags = { vhost, ...allVhosts('topic permissions') };
  static override examples = ['rabbitctl list_topic_permissions'];

  override banner(): Banner {
    return `Listing topic permissions for vhost "${this.flags.vhost}" ...`;
  }

  async run(): Promise<Result> {
    const found = await mapNotFound(
      listVhostTopicPermissions(this.cluster.api, this.flags.vhost),
      noSuchVhost(this.flags.vhost),
    );
    return {
      kind: 'rows',
      columns: ['user', 'exchange', 'write', 'read'],
      rows: found.map(({ user = '', exchange = '', write = '', read = '' }) => [user, exchange, write, read]),
      streamed: false,
    };
  }
}
