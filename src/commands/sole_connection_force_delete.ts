import { NodeToolCommand } from '../cli/base-command.ts';
import { text, vhost } from '../cli/flags/input.ts';
import { ifExists } from '../cli/flags/scripts.ts';

export default class SoleConnectionForceDelete extends NodeToolCommand<typeof SoleConnectionForceDelete> {
  static override readonly section = 'operations';
  static override summary =
    'Deletes the lease of an AMQP 1.0 sole connection, so that its container ID can connect again';
  static override description =
    'Use it for a lease that has outlived its connection. If that connection is still open, two clients can then use the same container ID. `list_connections container_id vhost` shows the open connections.';
  static override readonly tool = 'rabbitmqctl';
  static override hasData = false;
  static override risky = true;
  static override args = { container_id: text('container ID of the client') };
  static override flags = { vhost, ...ifExists('lease') };
  static override examples = ['rabbitctl sole_connection_force_delete -p shop billing-1'];
}
