import { isFound } from '../api/refusals.ts';
import { explainRejectedPassword, getUser, putUser } from '../api/users.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { flag, optional, secret, text } from '../cli/flags/input.ts';
import { ifNotExists } from '../cli/flags/scripts.ts';
import { DataError, UsageError } from '../errors.ts';
import { nothing, type Result, value } from '../format/result.ts';
import { hasFeature } from '../versions/capabilities.ts';

export default class AddUser extends BaseCommand<typeof AddUser> {
  static override readonly section = 'user_management';
  static override summary = 'Creates a new user in the internal database';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'administrator' };
  static override hasData = false;
  static override args = {
    username: text('name of the user'),
    password: secret(optional(text('password; if omitted, read from stdin or a prompt'))),
  };
  static override flags = {
    'pre-hashed-password': flag('the password is a Base64 salted hash'),
    ...ifNotExists('user'),
  };
  static override examples = ['printf \'%s\\n\' "$SECRET" | rabbitctl add_user alice'];

  override validate(): void {
    if (this.args.username === '') throw new DataError('user name cannot be an empty string');
  }

  override banner(): Banner {
    return `Adding user "${this.args.username}" ...`;
  }

  override fallback(): Result {
    return this.nodeTool({ withoutOptions: true });
  }

  async run(): Promise<Result> {
    const { cluster, args, flags, outputFormat, readSecret } = this.context;
    const password = args.password ?? (await readSecret('Password: '));
    if (flags['pre-hashed-password']) checkHash(password, (await this.version()).rabbitmq);
    if (await isFound(getUser(cluster.api, args.username))) {
      throw new DataError(`User "${args.username}" already exists`, { exitCode: 70 });
    }
    const { rabbitmq } = await this.version();
    const credential = flags['pre-hashed-password'] ? { password_hash: password } : { password };
    await explainRejectedPassword(putUser(cluster.api, args.username, { ...credential, tags: '' }));
    if (!hasFeature(rabbitmq, 'add_user_done_line')) return nothing;
    if (outputFormat === 'json') {
      // The user already exists at this point, so a failed lookup of the node name is not an error.
      const node = await cluster.answering().then(
        ({ name }) => ({ node: name }),
        () => ({}),
      );
      return value({ message: reminder, ...node, status: 'ok' });
    }
    return flags.quiet || flags.silent ? nothing : value(reminder);
  }
}

const reminder =
  "Done. Don't forget to grant the user permissions to some virtual hosts! See 'rabbitmqctl help set_permissions' to learn more.";

function checkHash(hash: string, rabbitmq: string): void {
  if (!hasFeature(rabbitmq, 'pre_hashed_password'))
    throw new UsageError(`RabbitMQ ${rabbitmq} has no --pre-hashed-password`);
  if (!/^[A-Za-z0-9+/]+={0,2}$/.test(hash) || hash.length % 4 !== 0) {
    // rabbitmqctl refuses an invalid hash before it prints the banner.
    throw new UsageError('the password hash is not valid Base64', { exitCode: 65 });
  }
}
