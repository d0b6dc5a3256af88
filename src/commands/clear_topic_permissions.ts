import { checkUserAndVhost, deleteTopicPermissions } from '../api/permissions.ts';
import { isFound } from '../api/refusals.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { optional, text, vhost } from '../cli/flags/input.ts';
import { ifExists } from '../cli/flags/scripts.ts';
import { nothing, type Result } from '../format/result.ts';
import { hasFeature } from '../versions/capabilities.ts';

export default class ClearTopicPermissions extends BaseCommand<typeof ClearTopicPermissions> {
  static override readonly section = 'access_control';
  static override summary = 'Revokes the topic permissions of a user in a virtual host, for one or all exchanges';
  static override description =
    'Without topic permissions, the user may use every routing key of the exchange, so this widens its access. To undo this, use `set_topic_permissions`; `list_user_topic_permissions` shows the present patterns.';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'administrator' };
  static override hasData = false;
  static override risky = true;
  static override args = {
    username: text('name of the user'),
    exchange: optional(text('only for this exchange')),
  };
  static override flags = { vhost, ...ifExists('user') };
  static override examples = ['rabbitctl clear_topic_permissions -p shop alice'];

  override banner(): Banner {
    const { args, flags } = this;
    const where = args.exchange === undefined ? '' : ` on "${args.exchange}"`;
    return `Clearing topic permissions${where} for user "${args.username}" in vhost "${flags.vhost}" ...`;
  }

  async run(): Promise<Result> {
    const { args, flags } = this;
    const { api } = this.cluster;
    if (await isFound(deleteTopicPermissions(api, flags.vhost, args.username, args.exchange))) return nothing;
    // There were no permissions to clear, which is not an error.
    if (hasFeature((await this.version()).rabbitmq, 'clear_permissions_of_nobody')) return nothing;
    await checkUserAndVhost(api, { user: args.username, vhost: flags.vhost });
    return nothing;
  }
}
