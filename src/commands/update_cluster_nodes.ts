import { NodeToolCommand } from '../cli/base-command.ts';
import { text } from '../cli/flags/input.ts';

export default class UpdateClusterNodes extends NodeToolCommand<typeof UpdateClusterNodes> {
  static override readonly section = 'deprecated';
  static override summary = 'Up to 3.12: updates the member list of a stopped node; does nothing since 3.13';
  static override readonly tool = 'rabbitmqctl';
  static override hasData = false;
  static override readonly target = 'node';
  static override args = { seed_node: text('member to fetch the list from') };
  static override examples = ['rabbitctl -n rabbit@mq1 update_cluster_nodes rabbit@mq1'];
}
