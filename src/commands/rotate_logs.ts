import { NodeToolCommand } from '../cli/base-command.ts';

export default class RotateLogs extends NodeToolCommand<typeof RotateLogs> {
  static override readonly section = 'node_management';
  static override summary = 'Rotates the log files of the node; does nothing since 3.9';
  static override readonly tool = 'rabbitmqctl';
  static override hasData = false;
  static override readonly target = 'node';
  static override allNodes = true;
  static override modifiesNode = true;
  static override examples = ['rabbitctl -n rabbit@mq1 rotate_logs'];
}
