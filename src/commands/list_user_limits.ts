import { printJson } from '../api/json.ts';
import { listUserLimits } from '../api/limits.ts';
import { mapNotFound, noSuchUser } from '../api/refusals.ts';
import { getUser } from '../api/users.ts';
import { type Banner, ListCommand, type Needs } from '../cli/base-command.ts';
import { flag, option, withDefault } from '../cli/flags/input.ts';
import { explainUnsupportedUserLimits } from '../cluster/explain-errors.ts';
import { type Result, value } from '../format/result.ts';

export default class ListUserLimits extends ListCommand<typeof ListUserLimits> {
  static override readonly section = 'user_management';
  static override summary = 'Lists the limits of a user, or of all users with limits';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'administrator' };
  static override readonly formatter = 'table';
  static override flags = {
    user: withDefault(option('name of the user'), 'guest'),
    global: flag('all users that have limits'),
  };
  static override examples = ['rabbitctl list_user_limits'];

  override banner(): Banner {
    return this.flags.global ? 'Listing limits for all users ...' : `Listing limits for user "${this.flags.user}" ...`;
  }

  async run(): Promise<Result> {
    const { flags, version } = this;
    const { api } = this.cluster;
    if (flags.global) {
      const limited = await explainUnsupportedUserLimits(listUserLimits(api), version);
      const rows = limited.map(({ user = '', value: limits = {} }) => [user, printJson(limits)]);
      return { kind: 'rows', columns: ['user', 'limits'], rows, streamed: false };
    }
    const name = flags.user ?? 'guest';
    await mapNotFound(getUser(api, name), noSuchUser(name, 69));
    const [limited] = await explainUnsupportedUserLimits(listUserLimits(api, name), version);
    return value(printJson(limited?.value ?? {}));
  }
}
