import { NodeToolCommand } from '../cli/base-command.js';

export default class Report extends NodeToolCommand<typeof Report> {
  static override readonly section = 'observability_and_health_checks';
  static override summary = 'Prints everything that support asks for, of the whole cluster';
  static override readonly tool = 'rabbitmqctl';
  static override readonly about = 'node';
  static override allNodes = true;
  static override examples = ['rabbitctl -n rabbit@mq1 report'];
}
