import { NodeToolCommand } from '../cli/base-command.ts';
import { text, words } from '../cli/flags/input.ts';

export default class RenameClusterNode extends NodeToolCommand<typeof RenameClusterNode> {
  static override readonly section = 'deprecated';
  static override summary = 'Up to 3.12: renames members; does nothing since 3.13';
  static override readonly tool = 'rabbitmqctl';
  static override hasData = false;
  static override readonly target = 'node';
  static override args = {
    oldnode1: text('current node name'),
    newnode1: text('new node name'),
    more: words('further pairs of names'),
  };
  static override examples = ['rabbitctl -n rabbit@mq1 rename_cluster_node rabbit@old rabbit@new'];
}
