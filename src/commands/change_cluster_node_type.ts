import { NodeToolCommand } from '../cli/base-command.ts';
import { text } from '../cli/flags/input.ts';
import { DataError } from '../errors.ts';

export default class ChangeClusterNodeType extends NodeToolCommand<typeof ChangeClusterNodeType> {
  static override readonly section = 'cluster_management';
  static override summary =
    'After stop_app: resets the node, which deletes its messages, and rejoins it as a disc or RAM node';
  static override description =
    'The messages that only this node stores cannot be brought back. `list_queues name pid messages` shows the node of each queue.';
  static override readonly tool = 'rabbitmqctl';
  static override hasData = false;
  static override risky = true;
  static override readonly target = 'node';
  static override args = { 'disc|ram': text('disc or ram') };
  static override examples = ['rabbitctl -n rabbit@mq1 change_cluster_node_type disc'];

  override validate(): void {
    const { 'disc|ram': type } = this.args;
    // No other spelling is accepted.
    if (type !== 'disc' && type !== 'ram')
      throw new DataError('Bad argument: The node type must be either disc or ram.');
  }
}
