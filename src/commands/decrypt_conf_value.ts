import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { text } from '../cli/flags/input.ts';
import { okValue } from '../cli/printing/ok-value.ts';
import { decryptTerm } from '../encryption/ciphers.ts';
import {
  checkEncryptionFlags,
  encryptionFlags,
  extractCiphertext,
  formatPlaintext,
  passphrase,
  resolveEncryption,
} from '../encryption/encryption-input.ts';
import type { Result } from '../format/result.ts';

export default class DecryptConfValue extends BaseCommand<typeof DecryptConfValue> {
  static override readonly section = 'configuration';
  static override summary = 'Decrypts a value from rabbitmq.conf';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'local' };
  static override args = { value: text('encrypted:…'), passphrase };
  static override flags = encryptionFlags;
  static override examples = ['rabbitctl decrypt_conf_value "$ENCRYPTED" "$PASSPHRASE"'];

  override validate(): void {
    checkEncryptionFlags(this.flags);
    extractCiphertext(this.args.value);
  }

  override banner(): Banner {
    return 'Decrypting a rabbitmq.conf string value...';
  }

  async run(): Promise<Result> {
    const { args, flags, outputFormat, readSecret, version, cluster } = this.context;
    const passphrase = args.passphrase ?? (await readSecret('Passphrase: '));
    const decrypted = decryptTerm(extractCiphertext(args.value), passphrase, await resolveEncryption(flags, version));
    return okValue({ cluster, outputFormat }, formatPlaintext(decrypted), decrypted);
  }
}
