import { NodeToolCommand } from '../cli/base-command.ts';

export default class CoordinatorStatus extends NodeToolCommand<typeof CoordinatorStatus> {
  static override readonly section = 'observability_and_health_checks';
  static override summary = 'Shows the members of the stream coordinator';
  static override readonly tool = 'rabbitmq-streams';
  static override readonly target = 'node';
  static override allNodes = true;
  static override examples = ['rabbitctl -n rabbit@mq1 coordinator_status'];
}
