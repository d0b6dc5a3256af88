import { type Banner, type Needs, NodeToolCommand } from '../cli/base-command.ts';
import { addSigningKey, checkSigningKey, signingKeyBanner, signingKeyInput } from '../encryption/signing-key.ts';
import type { Result } from '../format/result.ts';
import { hasFeature } from '../versions/capabilities.ts';

export default class AddUaaKey extends NodeToolCommand<typeof AddUaaKey> {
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
  static override examples = ['rabbitctl -n rabbit@mq2 add_uaa_key id --json - < key.json'];

  override validate(): void {
    checkSigningKey(this);
  }

  override async banner(): Promise<Banner> {
    // The key may already be added, so a failed version lookup must not fail the command.
    const isOAuth = await this.version().then(
      ({ rabbitmq }) => hasFeature(rabbitmq, 'signing_key_of_oauth'),
      () => true,
    );
    return signingKeyBanner(isOAuth ? 'OAuth' : 'UAA', this.args, this.flags);
  }

  override async run(): Promise<Result> {
    return addSigningKey(this.context);
  }
}
