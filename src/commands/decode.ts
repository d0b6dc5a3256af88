import { type Banner, BaseCommand } from '../cli/base-command.js';
import { checkGiven, encryptionFlags, encryptionOf, passphrase, versionOfBanner } from '../cli/encryption-input.js';
import { encryptedText } from '../cli/erlang-input.js';
import { text } from '../cli/input.js';
import { okValue } from '../cli/ok-value.js';
import { has } from '../cluster/capabilities.js';
import { decryptedTerm } from '../cluster/decrypted-term.js';
import { printErlang } from '../format/erlang-text.js';
import type { Result } from '../format/result.js';

export default class Decode extends BaseCommand<typeof Decode> {
  static override readonly section = 'configuration';
  static override summary = 'Decrypts an Erlang term from advanced.config';
  static override readonly tool = 'rabbitmqctl';
  static override args = { value: text('{encrypted,<<"…">>}'), passphrase };
  static override flags = encryptionFlags;
  static override examples = ['rabbitctl decode "$ENCRYPTED" "$PASSPHRASE"'];

  override validate(): void {
    checkGiven(this.flags);
    encryptedText(this.args.value);
  }

  override async banner(): Promise<Banner> {
    const rabbitmq = await versionOfBanner(this.flags, this.version);
    if (has(rabbitmq, 'advanced_config_in_banner')) return 'Decrypting an advanced.config (Erlang term) value...';
    return `Decrypting value${has(rabbitmq, 'decode_dots_apart') ? ' ' : ''}...`;
  }

  async run(): Promise<Result> {
    const { args, flags, face, readSecret, version, cluster } = this.context;
    const passphrase = args.passphrase ?? (await readSecret('Passphrase: '));
    const clear = decryptedTerm(encryptedText(args.value), passphrase, await encryptionOf(flags, version));
    return okValue({ cluster, face }, printErlang(clear, { otp: 27 }), clear);
  }
}
