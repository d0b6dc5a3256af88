import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { type Result, value } from '../format/result.ts';
import { bootMessage, isBooted } from '../status/boot-end.ts';

export default class IsRunning extends BaseCommand<typeof IsRunning> {
  static override readonly section = 'observability_and_health_checks';
  static override summary = 'Reports whether RabbitMQ is fully booted on the node; exits with 0 either way';
  static override readonly tool = 'rabbitmq-diagnostics';
  static override needs: Needs = { via: 'http', tag: 'management' };
  static override repeatable = true;
  static override readonly target = 'node';
  static override allNodes = true;
  static override examples = ['rabbitctl -n rabbit@mq1 is_running'];

  override banner(): Banner {
    return `Asking node ${this.node.name} for its status ...`;
  }

  // If the management listener is closed, the node tool distinguishes booting, stopped and down.
  async run(): Promise<Result> {
    const result = await isBooted(this.node);
    const message = bootMessage(this.node.name, result);
    return value(this.context.outputFormat === 'json' ? { result, message } : message);
  }
}
