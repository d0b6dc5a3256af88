import { NodeToolCommand } from '../cli/base-command.ts';

export default class Report extends NodeToolCommand<typeof Report> {
  static override readonly section = 'observability_and_health_checks';
  static override summary = 'Prints a status report of the whole cluster for support requests';
  static override readonly tool = 'rabbitmqctl';
  static override readonly target = 'node';
  static override allNodes = true;
  static override examples = ['rabbitctl -n rabbit@mq1 report'];
}
