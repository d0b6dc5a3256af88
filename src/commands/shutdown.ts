import { NodeToolCommand } from '../cli/base-command.js';
import { flag } from '../cli/flags/input.js';

export default class Shutdown extends NodeToolCommand<typeof Shutdown> {
  static override readonly section = 'node_management';
  static override summary = 'Stops RabbitMQ and the runtime of the node';
  static override readonly tool = 'rabbitmqctl';
  static override hasData = false;
  static override risky = true;
  static override readonly target = 'node';
  static override flags = { wait: { ...flag('do not wait for the process to exit'), default: true } };
  static override examples = ['rabbitctl -n rabbit@mq1 shutdown'];
}
