import { type Banner, BaseCommand } from '../cli/base-command.js';
import {
  checkToEncrypt,
  encryptedTerm,
  encryptionFlags,
  passphrase,
  versionOfBanner,
} from '../cli/encryption-input.js';
import { optional, text } from '../cli/input.js';
import { okValue } from '../cli/ok-value.js';
import { has } from '../cluster/capabilities.js';
import type { Result } from '../format/result.js';

export default class Encode extends BaseCommand<typeof Encode> {
  static override readonly section = 'configuration';
  static override summary = 'Encrypts an Erlang term for advanced.config';
  static override readonly tool = 'rabbitmqctl';
  static override args = { value: optional(text('an Erlang term')), passphrase };
  static override flags = encryptionFlags;
  static override examples = ['rabbitctl encode \'"text"\' "$PASSPHRASE"'];

  override validate(): void {
    checkToEncrypt(this.args.value, this.flags);
  }

  override async banner(): Promise<Banner> {
    return has(await versionOfBanner(this.flags, this.version), 'advanced_config_in_banner')
      ? 'Encrypting value to be used in advanced.config...'
      : 'Encrypting value ...';
  }

  async run(): Promise<Result> {
    const encrypted = await encryptedTerm(this.context);
    return okValue(this.context, `{encrypted,<<"${encrypted}">>}`, ['encrypted', encrypted]);
  }
}
