import { NodeToolCommand } from '../cli/base-command.ts';
import { flag } from '../cli/flags/input.ts';

export default class ListNetworkInterfaces extends NodeToolCommand<typeof ListNetworkInterfaces> {
  static override readonly section = 'observability_and_health_checks';
  static override summary = 'Lists the network interfaces of the node';
  static override readonly tool = 'rabbitmq-diagnostics';
  static override paged = true;
  static override readonly target = 'node';
  static override allNodes = true;
  static override flags = { offline: flag('query the machine without contacting the node') };
  static override examples = ['rabbitctl -n rabbit@mq1 list_network_interfaces'];
}
