import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { CheckFailed, Unavailable } from '../errors.ts';
import { type Result, value } from '../format/result.ts';
import { bootMessage, isBooted } from '../status/boot-end.ts';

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

  // While the management listener is closed, the node tool distinguishes booting from stopped.
  async run(): Promise<Result> {
    const { node, cluster } = this.context;
    if (await isBooted(node)) return value(bootMessage(node.name, true));
    const message = bootMessage(node.name, false);
    if (cluster.retry === undefined) throw new CheckFailed(message, { node: node.name });
    const outage = new Unavailable(message, { node: node.name, reached: true });
    cluster.retry.recordOutage(outage);
    throw outage;
  }
}
