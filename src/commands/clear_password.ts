import { noSuchUser } from '../api/refusals.ts';
import { changeUser } from '../api/users.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { text } from '../cli/flags/input.ts';
import { ifExists } from '../cli/flags/scripts.ts';
import { nothing, type Result } from '../format/result.ts';

export default class ClearPassword extends BaseCommand<typeof ClearPassword> {
  static override readonly section = 'user_management';
  static override summary = 'Removes the password of a user, which disables password login';
  static override description =
    'Clients of this user stay connected, but cannot log in with a password again. `change_password` sets a new one. `list_connections user` shows who is connected.';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'administrator' };
  static override hasData = false;
  static override risky = true;
  static override mayEndLogin = true;
  static override args = { username: text('name of the user') };
  static override flags = ifExists('user');
  static override examples = ['rabbitctl clear_password alice'];

  override banner(): Banner {
    return `Clearing password for user "${this.args.username}" ...`;
  }

  async run(): Promise<Result> {
    const { username } = this.args;
    await changeUser(this.cluster.api, username, ({ tags }) => ({ password_hash: '', tags }), noSuchUser(username, 69));
    return nothing;
  }
}
