import { type Banner, type Needs, NodeToolCommand } from '../cli/base-command.ts';
import { addSigningKey, checkSigningKey, signingKeyBanner, signingKeyInput } from '../encryption/signing-key.ts';
import type { Result } from '../format/result.ts';

export default class AddSigningKey extends NodeToolCommand<typeof AddSigningKey> {
  static override readonly section = 'plugin';
  static override summary = 'Adds an OAuth 2 token signing key';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'node-tool', plugin: 'rabbitmq_auth_backend_oauth2' };
  static override hasData = false;
  static override readonly target = 'node';
  static override allNodes = true;
  static override modifiesNode = true;
  static override args = signingKeyInput.args;
  static override flags = signingKeyInput.flags;
  static override examples = ['rabbitctl -n rabbit@mq2 add_signing_key id --json - < key.json'];

  override validate(): void {
    checkSigningKey(this);
  }

  override banner(): Banner {
    return signingKeyBanner('OAuth', this.args, this.flags);
  }

  override async run(): Promise<Result> {
    return addSigningKey(this.context);
  }
}
