import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { text } from '../cli/flags/input.ts';
import { okValue } from '../cli/printing/ok-value.ts';
import { decryptTerm } from '../encryption/ciphers.ts';
import {
  bannerVersion,
  checkEncryptionFlags,
  encryptionFlags,
  extractCiphertext,
  passphrase,
  resolveEncryption,
} from '../encryption/encryption-input.ts';
import { printErlang } from '../format/erlang/print.ts';
import type { Result } from '../format/result.ts';
import { hasFeature } from '../versions/capabilities.ts';

export default class Decode extends BaseCommand<typeof Decode> {
  static override readonly section = 'configuration';
  static override summary = 'Decrypts an Erlang term from advanced.config';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'local' };
  static override args = { value: text('{encrypted,<<"…">>}'), passphrase };
  static override flags = encryptionFlags;
  static override examples = ['rabbitctl decode "$ENCRYPTED" "$PASSPHRASE"'];

  override validate(): void {
    checkEncryptionFlags(this.flags);
    extractCiphertext(this.args.value);
  }

  override async banner(): Promise<Banner> {
    const rabbitmq = await bannerVersion(this.flags, this.version);
    if (hasFeature(rabbitmq, 'advanced_config_in_banner'))
      return 'Decrypting an advanced.config (Erlang term) value...';
    return `Decrypting value${hasFeature(rabbitmq, 'decode_dots_apart') ? ' ' : ''}...`;
  }

  async run(): Promise<Result> {
    const { args, flags, outputFormat, readSecret, version, cluster } = this.context;
    const passphrase = args.passphrase ?? (await readSecret('Passphrase: '));
    const decrypted = decryptTerm(extractCiphertext(args.value), passphrase, await resolveEncryption(flags, version));
    return okValue({ cluster, outputFormat }, printErlang(decrypted, { otp: 27 }), decrypted);
  }
}
