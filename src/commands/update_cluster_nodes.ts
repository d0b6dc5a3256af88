import { NodeToolCommand } from '../cli/base-command.js';
import { text } from '../cli/input.js';

export default class UpdateClusterNodes extends NodeToolCommand<typeof UpdateClusterNodes> {
  static override readonly section = 'deprecated';
  static override summary = 'Up to 3.x tells a stopped node who its cluster is; since 4.0 nothing';
  static override readonly tool = 'rabbitmqctl';
  static override readonly about = 'node';
  static override args = { seed_node: text('member to ask') };
  static override examples = ['rabbitctl -n rabbit@mq1 update_cluster_nodes rabbit@mq1'];
}
