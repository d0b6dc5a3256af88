import { NodeToolCommand } from '../cli/base-command.ts';

export default class Reset extends NodeToolCommand<typeof Reset> {
  static override readonly section = 'node_management';
  static override summary =
    'After stop_app: makes the node leave its cluster, and deletes its messages and definitions';
  static override description =
    'The messages that only this node stores cannot be brought back. `remove-node plan NODE` names the queues that need the node.';
  static override readonly tool = 'rabbitmqctl';
  static override hasData = false;
  static override risky = true;
  static override readonly target = 'node';
  static override examples = ['rabbitctl -n rabbit@mq2 reset'];
}
