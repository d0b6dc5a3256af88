import { listUserTopicPermissions } from '../api/permissions.ts';
import { mapNotFound, noSuchUser } from '../api/refusals.ts';
import { type Banner, ListCommand, type Needs } from '../cli/base-command.ts';
import { flag, text } from '../cli/flags/input.ts';
import type { Result } from '../format/result.ts';

export default class ListUserTopicPermissions extends ListCommand<typeof ListUserTopicPermissions> {
  static override readonly section = 'access_control';
  static override summary = 'Lists the topic permissions of a user in all virtual hosts';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'administrator' };
  static override readonly formatter = 'table';
  static override args = { username: text('name of the user') };
  // rabbitmqctl prints no header row by default here.
  static override flags = { 'table-headers': flag('print the header row') };
  static override examples = ['rabbitctl list_user_topic_permissions alice'];

  override banner(): Banner {
    return `Listing topic permissions for user "${this.args.username}" ...`;
  }

  async run(): Promise<Result> {
    const found = await mapNotFound(
      listUserTopicPermissions(this.cluster.api, this.args.username),
      noSuchUser(this.args.username, 69),
    );
    return {
      kind: 'rows',
      columns: ['vhost', 'exchange', 'write', 'read'],
      rows: found.map(({ vhost = '', exchange = '', write = '', read = '' }) => [vhost, exchange, write, read]),
      streamed: false,
    };
  }
}
