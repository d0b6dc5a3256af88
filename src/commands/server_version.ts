import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { type Result, value } from '../format/result.ts';

export default class ServerVersion extends BaseCommand<typeof ServerVersion> {
  static override readonly section = 'observability_and_health_checks';
  static override summary = "Shows the node's RabbitMQ version";
  static override readonly tool = 'rabbitmq-diagnostics';
  static override needs: Needs = { via: 'http', tag: 'management' };
  static override readonly target = 'node';
  static override allNodes = true;
  static override examples = ['rabbitctl -n rabbit@mq1 server_version'];

  override banner(): Banner {
    return `Asking node ${this.node.name} for its RabbitMQ version...`;
  }

  async run(): Promise<Result> {
    const { rabbitmq } = await this.node.version();
    return value(this.context.outputFormat === 'json' ? { result: 'ok', value: rabbitmq } : rabbitmq);
  }
}
