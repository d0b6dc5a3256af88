import { deleteUserLimit, listUserLimits } from '../api/limits.ts';
import { mapNotFound, noSuchUser } from '../api/refusals.ts';
import { getUser } from '../api/users.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { text } from '../cli/flags/input.ts';
import { ifExists } from '../cli/flags/scripts.ts';
import { explainUnsupportedUserLimits } from '../cluster/explain-errors.ts';
import { nothing, type Result } from '../format/result.ts';

export default class ClearUserLimits extends BaseCommand<typeof ClearUserLimits> {
  static override readonly section = 'user_management';
  static override summary = 'Removes one or all limits of a user';
  static override description =
    'The user can then open any number of connections or channels. Clients stay connected. To undo this, use `set_user_limits`; `list_user_limits` shows the present values.';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'administrator' };
  static override hasData = false;
  static override risky = true;
  static override args = {
    username: text('name of the user'),
    'limit_type|all': text('max-connections, max-channels, or all'),
  };
  static override flags = ifExists('user');
  static override examples = ['rabbitctl clear_user_limits alice all'];

  override banner(): Banner {
    const { args } = this;
    return args['limit_type|all'] === 'all'
      ? `Clearing all limits for user "${args.username}" ...`
      : `Clearing "${args['limit_type|all']}" limit for user "${args.username}" ...`;
  }

  async run(): Promise<Result> {
    const { api } = this.cluster;
    const { username, 'limit_type|all': limit } = this.args;
    await mapNotFound(getUser(api, username), noSuchUser(username, 69));
    const [userLimits] = await explainUnsupportedUserLimits(listUserLimits(api, username), this.version);
    const limitNames = Object.keys(userLimits?.value ?? {});
    for (const name of limitNames.filter((name) => limit === 'all' || limit === name)) {
      await deleteUserLimit(api, username, name);
    }
    return nothing;
  }
}
