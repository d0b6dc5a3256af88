import { NodeToolCommand } from '../cli/base-command.ts';

export default class SuspendListeners extends NodeToolCommand<typeof SuspendListeners> {
  static override readonly section = 'operations';
  static override summary = 'Stops the node from accepting new client connections';
  static override description =
    'Clients that are connected stay connected. `resume_listeners` accepts new ones again, and `listeners` shows the ports.';
  static override readonly tool = 'rabbitmqctl';
  static override hasData = false;
  static override risky = true;
  static override readonly target = 'node';
  static override examples = ['rabbitctl -n rabbit@mq1 suspend_listeners'];
}
