import { noSuchUser } from '../api/refusals.ts';
import { changeUser, explainRejectedPassword } from '../api/users.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { optional, secret, text } from '../cli/flags/input.ts';
import { nothing, type Result } from '../format/result.ts';

export default class ChangePassword extends BaseCommand<typeof ChangePassword> {
  static override readonly section = 'user_management';
  static override summary = 'Changes the password of a user; keeps tags and permissions';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'administrator' };
  static override hasData = false;
  static override mayEndLogin = true;
  static override args = {
    username: text('name of the user'),
    newpassword: secret(optional(text('password; if omitted, read from stdin or a prompt'))),
  };
  static override examples = ['printf \'%s\\n\' "$SECRET" | rabbitctl change_password alice'];

  override banner(): Banner {
    return `Changing password for user "${this.args.username}" ...`;
  }

  override fallback(): Result {
    return this.nodeTool({ withoutOptions: true });
  }

  async run(): Promise<Result> {
    const { cluster, args, readSecret } = this.context;
    const password = args.newpassword ?? (await readSecret('Password: ', 70));
    const change = changeUser(
      cluster.api,
      args.username,
      ({ tags }) => ({ password, tags }),
      noSuchUser(args.username),
    );
    await explainRejectedPassword(change);
    return nothing;
  }
}
