import { getOverview } from '../api/overview.js';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.js';
import { fallBackIfDisconnected } from '../cluster/fallback.js';
import { type Result, value } from '../format/result.js';

export default class CheckRunning extends BaseCommand<typeof CheckRunning> {
  static override readonly section = 'observability_and_health_checks';
  static override summary = 'Fails when RabbitMQ is not fully booted on the node';
  static override readonly tool = 'rabbitmq-diagnostics';
  static override needs: Needs = { via: 'http', tag: 'management' };
  static override readonly retryWaitsFor = 'check_running';
  static override hasData = false;
  static override repeatable = true;
  static override readonly target = 'node';
  static override allNodes = true;
  static override examples = ['rabbitctl -n rabbit@mq1 check_running'];

  override banner(): Banner {
    return `Checking if RabbitMQ is running on node ${this.node.name} ...`;
  }

  // The management listener opens at the end of the boot. While it is closed, the node tool distinguishes booting from
  // stopped.
  async run(): Promise<Result> {
    await fallBackIfDisconnected(getOverview(this.node.api));
    return value(`RabbitMQ on node ${this.node.name} is fully booted and running`);
  }
}
