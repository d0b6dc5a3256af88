import { NodeToolCommand } from '../cli/base-command.ts';

export default class SoleConnectionStatus extends NodeToolCommand<typeof SoleConnectionStatus> {
  static override readonly section = 'observability_and_health_checks';
  static override summary = 'Shows the members of the Raft group that enforces AMQP 1.0 sole connections';
  static override description =
    'The group starts when the first client asks to be the only connection with its container ID. Until then, the command exits with 70.';
  static override readonly tool = 'rabbitmqctl';
  static override readonly target = 'node';
  static override allNodes = true;
  static override examples = ['rabbitctl -n rabbit@mq1 sole_connection_status'];
}
