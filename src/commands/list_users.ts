import { listUsers, tagsOf } from '../api/users.ts';
import { type Banner, ListCommand, type Needs } from '../cli/base-command.ts';
import type { Result } from '../format/result.ts';
import { formerAtoms } from '../lists/former-atoms.ts';

export default class ListUsers extends ListCommand<typeof ListUsers> {
  static override readonly section = 'user_management';
  static override summary = 'Lists users and their tags';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'administrator' };
  static override readonly formatter = 'table';
  static override examples = ['rabbitctl list_users'];

  override banner(): Banner {
    return 'Listing users ...';
  }

  async run(): Promise<Result> {
    const term = await formerAtoms(this.context);
    return {
      kind: 'rows',
      columns: ['user', 'tags'],
      rows: (await listUsers(this.cluster.api)).map((user) => [user.name ?? '', tagsOf(user).map(term)]),
      streamed: true,
    };
  }
}
