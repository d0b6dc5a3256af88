import { NodeToolCommand } from '../cli/base-command.ts';
import { option } from '../cli/flags/input.ts';

/** A port may be open from here and closed on the node, or the other way round, so the node tool tries them. */
export default class CheckPortConnectivity extends NodeToolCommand<typeof CheckPortConnectivity> {
  static override readonly section = 'observability_and_health_checks';
  static override summary = 'Fails when the node cannot connect to one of its own listeners';
  static override readonly tool = 'rabbitmq-diagnostics';
  static override hasData = false;
  static override readonly target = 'node';
  static override allNodes = true;
  static override flags = { address: option('IP address to connect to instead of the host name', 'a') };
  static override examples = ['rabbitctl -n rabbit@mq1 check_port_connectivity'];
}
