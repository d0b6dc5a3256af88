import { NodeToolCommand } from '../cli/base-command.js';

export default class SuspendListeners extends NodeToolCommand<typeof SuspendListeners> {
  static override readonly section = 'operations';
  static override summary = 'Lets no new client connect to the node';
  static override readonly tool = 'rabbitmqctl';
  static override readonly about = 'node';
  static override examples = ['rabbitctl -n rabbit@mq1 suspend_listeners'];
}
