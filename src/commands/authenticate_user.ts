import { LoginRefused, LoopbackOnly, TagNeeded } from '../api/errors.ts';
import { path } from '../api/management-api.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { optional, secret, text } from '../cli/flags/input.ts';
import { DataError, NotOverHttp, NotPermitted } from '../errors.ts';
import { type Result, value } from '../format/result.ts';

export default class AuthenticateUser extends BaseCommand<typeof AuthenticateUser> {
  static override readonly section = 'user_management';
  static override summary = 'Checks whether a user can log in with a password';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'management' };
  static override hasData = false;
  static override args = {
    username: text('name of the user'),
    password: secret(optional(text('password; if omitted, read from stdin or a prompt'))),
  };
  static override examples = ['rabbitctl authenticate_user alice'];

  override banner(): Banner {
    return `Authenticating user "${this.args.username}" ...`;
  }

  override fallback(): Result {
    return this.nodeTool({ withoutOptions: true });
  }

  async run(): Promise<Result> {
    const { username, password: passwordArg } = this.args;
    // Basic authentication ends a name at its first colon.
    if (username.includes(':')) throw new NotOverHttp('HTTP cannot authenticate a user whose name contains a colon');
    const password = passwordArg ?? (await this.context.readSecret('Password: ', 70));
    try {
      await this.cluster.api.request('GET', path`whoami`, { login: { username, password } });
    } catch (error) {
      // The request that identifies the node was refused for guest, so the password was not checked.
      if (error instanceof LoginRefused && !error.credentialsGiven) throw error;
      if (error instanceof LoginRefused) throw authenticationError(username, error);
      // The password was not checked: basic authentication is off, or a gateway is in front of the API.
      if (error instanceof NotPermitted && !(error instanceof TagNeeded))
        throw new NotOverHttp(error.message, { cause: error });
      // TagNeeded means that the login is valid but the user has no management tag.
      if (!(error instanceof TagNeeded)) throw error;
    }
    return value('Success');
  }
}

function authenticationError(username: string, cause: LoginRefused): Error {
  // In this case the broker has not checked the password.
  if (cause instanceof LoopbackOnly) return new NotOverHttp(cause.message, { cause });
  return new DataError(`failed to authenticate user "${username}": invalid credentials`, { cause });
}
