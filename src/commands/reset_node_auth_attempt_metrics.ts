import { resetAuthAttempts } from '../api/nodes.ts';
import { mapMissingRoute } from '../api/refusals.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { NotOverHttp } from '../errors.ts';
import { nothing, type Result } from '../format/result.ts';

export default class ResetNodeAuthAttemptMetrics extends BaseCommand<typeof ResetNodeAuthAttemptMetrics> {
  static override readonly section = 'configuration';
  static override summary = 'Resets the login attempt counters of a node';
  static override description =
    'Clients notice nothing. The counts cannot be brought back; `list_node_auth_attempt_stats` shows them.';
  static override readonly tool = 'rabbitmq-diagnostics';
  static override needs: Needs = { via: 'http', tag: 'administrator' };
  static override hasData = false;
  static override risky = true;
  static override readonly target = 'node';
  static override allNodes = true;
  static override examples = ['rabbitctl -n rabbit@mq1 reset_node_auth_attempt_metrics'];

  override banner(): Banner {
    return `Reset auth attempt metrics on node ${this.node.name} ...`;
  }

  async run(): Promise<Result> {
    await mapMissingRoute(
      resetAuthAttempts(this.node.api, this.node.name),
      (cause) => new NotOverHttp('HTTP has no login statistics before RabbitMQ 3.8.10', { cause }),
    );
    return nothing;
  }
}
