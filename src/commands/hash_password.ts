import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { option, optional, secret, text } from '../cli/flags/input.ts';
import { hashingAlgorithms, hashPassword } from '../definitions/password-hash.ts';
import { DataError } from '../errors.ts';
import { type Result, value } from '../format/result.ts';

export default class HashPassword extends BaseCommand<typeof HashPassword> {
  static override readonly section = 'other';
  static override summary = 'Hashes a password, for add_user --pre-hashed-password and definition files';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'local' };
  static override args = {
    cleartext_password: secret(optional(text('password; if omitted, read from stdin or a prompt'))),
  };
  static override flags = {
    'hashing-algorithm': option(
      "sha256, sha512, md5, or pbkdf2_sha256 from RabbitMQ 4.4 on; default sha256; add_user needs that of the node's password_hashing_module",
    ),
  };
  static override examples = ['rabbitctl hash_password'];

  override validate(): void {
    parseAlgorithm(this.flags['hashing-algorithm']);
    refuseEmpty(this.args.cleartext_password);
  }

  // The banner since 4.3.7. Earlier ones repeat a password from the command line.
  override banner(): Banner {
    return 'Will hash the provided password ...';
  }

  // Contacts no node.
  async run(): Promise<Result> {
    const { args, flags, outputFormat, readSecret } = this.context;
    const password = args.cleartext_password ?? (await readSecret('Password: ', 69));
    refuseEmpty(password);
    const hash = hashPassword(password, parseAlgorithm(flags['hashing-algorithm']));
    return value(outputFormat === 'json' ? { result: 'ok', message: hash } : hash);
  }
}

function refuseEmpty(password: string | undefined): void {
  if (password === '') throw new DataError('password cannot be an empty string');
}

function parseAlgorithm(name = 'sha256'): string {
  const normalized = name.toLowerCase().replace(/^sha-/, 'sha').replace('-', '_');
  if (hashingAlgorithms.includes(normalized)) return normalized;
  throw new DataError(`unknown hashing algorithm ${name}`, { hint: `Use one of ${hashingAlgorithms.join(', ')}.` });
}
