import { NodeToolCommand } from '../cli/base-command.ts';

export default class IsBooting extends NodeToolCommand<typeof IsBooting> {
  static override readonly section = 'observability_and_health_checks';
  static override summary = 'Reports whether RabbitMQ is booting on the node; exits with 0 either way';
  static override readonly tool = 'rabbitmq-diagnostics';
  static override readonly target = 'node';
  static override allNodes = true;
  static override examples = ['rabbitctl -n rabbit@mq1 is_booting'];
}
