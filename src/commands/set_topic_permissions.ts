import { explainRejectedPermission, putTopicPermission } from '../api/permissions.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { text, vhost } from '../cli/flags/input.ts';
import { allowMessageLoss } from '../cli/flags/scripts.ts';
import { nothing, type Result } from '../format/result.ts';
import { permissionLosses } from '../losses/permission-losses.ts';
import type { Loss } from '../queues/loss.ts';
import { permissionChangeText } from '../versions/permission-changes.ts';

export default class SetTopicPermissions extends BaseCommand<typeof SetTopicPermissions> {
  static override readonly section = 'access_control';
  static override summary = 'Sets the routing keys that a user may publish and bind with on a topic exchange';
  static override description = `${permissionChangeText} That includes a new topic permission.`;
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'administrator' };
  static override hasData = false;
  static override args = {
    username: text('name of the user'),
    exchange: text('name of the topic exchange'),
    write: text('regular expression for routing keys the user may publish with'),
    read: text('regular expression for routing keys the user may bind with'),
  };
  static override flags = { vhost, ...allowMessageLoss };
  static override examples = ["rabbitctl set_topic_permissions -p shop alice amq.topic '^alice\\.' '.*'"];

  override banner(): Banner {
    return `Setting topic permissions on "${this.args.exchange}" for user "${this.args.username}" in vhost "${this.flags.vhost}" ...`;
  }

  override async sideEffects(httpError?: unknown): Promise<readonly Loss[]> {
    const { username, ...wanted } = this.args;
    return permissionLosses(this.context, { username, vhost: this.flags.vhost, wanted }, httpError);
  }

  async run(): Promise<Result> {
    const { api } = this.cluster;
    const { username: user, ...rights } = this.args;
    const { vhost } = this.flags;
    await explainRejectedPermission(api, putTopicPermission(api, vhost, user, rights), { user, vhost });
    return nothing;
  }
}
