import { NodeToolCommand } from '../cli/base-command.ts';

export default class DiscoverPeers extends NodeToolCommand<typeof DiscoverPeers> {
  static override readonly section = 'observability_and_health_checks';
  static override summary = 'Shows the peers that the node finds through peer discovery';
  static override readonly tool = 'rabbitmq-diagnostics';
  static override readonly target = 'node';
  static override allNodes = true;
  static override examples = ['rabbitctl -n rabbit@mq1 discover_peers'];
}
