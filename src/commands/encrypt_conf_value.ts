import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { optional, text } from '../cli/flags/input.ts';
import { okValue } from '../cli/printing/ok-value.ts';
import { checkEncryptInput, encryptArgument, encryptionFlags, passphrase } from '../encryption/encryption-input.ts';
import type { Result } from '../format/result.ts';

export default class EncryptConfValue extends BaseCommand<typeof EncryptConfValue> {
  static override readonly section = 'configuration';
  static override summary = 'Encrypts a value for rabbitmq.conf';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'local' };
  static override readonly formatter = 'encrypted_conf_value';
  static override args = { value: optional(text('an Erlang term: a word, or "text" in quotes')), passphrase };
  static override flags = encryptionFlags;
  static override examples = ['rabbitctl encrypt_conf_value \'"text"\' "$PASSPHRASE"'];

  override validate(): void {
    checkEncryptInput(this.args.value, this.flags);
  }

  override banner(): Banner {
    return 'Encrypting value to be used in rabbitmq.conf...';
  }

  async run(): Promise<Result> {
    return okValue(this.context, await encryptArgument(this.context));
  }
}
