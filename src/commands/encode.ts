import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { optional, text } from '../cli/flags/input.ts';
import { okValue } from '../cli/printing/ok-value.ts';
import {
  bannerVersion,
  checkEncryptInput,
  encryptArgument,
  encryptionFlags,
  passphrase,
} from '../encryption/encryption-input.ts';
import type { Result } from '../format/result.ts';
import { hasFeature } from '../versions/capabilities.ts';

export default class Encode extends BaseCommand<typeof Encode> {
  static override readonly section = 'configuration';
  static override summary = 'Encrypts an Erlang term for advanced.config';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'local' };
  static override args = { value: optional(text('an Erlang term')), passphrase };
  static override flags = encryptionFlags;
  static override examples = ['rabbitctl encode \'"text"\' "$PASSPHRASE"'];

  override validate(): void {
    checkEncryptInput(this.args.value, this.flags);
  }

  override async banner(): Promise<Banner> {
    return hasFeature(await bannerVersion(this.flags, this.version), 'advanced_config_in_banner')
      ? 'Encrypting value to be used in advanced.config...'
      : 'Encrypting value ...';
  }

  async run(): Promise<Result> {
    const encrypted = await encryptArgument(this.context);
    return okValue(this.context, `{encrypted,<<"${encrypted}">>}`, ['encrypted', encrypted]);
  }
}
