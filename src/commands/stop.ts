import { NodeToolCommand } from '../cli/base-command.ts';
import { flag, optional, text } from '../cli/flags/input.ts';
import { allowLeaderLosses } from '../cli/flags/scripts.ts';

export default class Stop extends NodeToolCommand<typeof Stop> {
  static override readonly section = 'node_management';
  static override summary = 'Stops RabbitMQ and the runtime of the node';
  static override description =
    "The node's clients are disconnected at once. The command refuses if that would delete waiting messages, such as those that are not persistent, or could drop flowing dead letters. `start-node` starts it again. `drain-node plan NODE` checks first that the cluster can spare it.";
  static override readonly tool = 'rabbitmqctl';
  static override hasData = false;
  static override waits = true;
  static override risky = true;
  static override readonly target = 'node';
  static override args = { pidfile: optional(text('wait for the process in this PID file to exit')) };
  static override flags = { ...allowLeaderLosses, idempotent: flag('succeed if the node is not running') };
  static override examples = ['rabbitctl -n rabbit@mq1 stop'];

  override async sideEffects() {
    return (await import('../losses/stop-side-effects.ts')).stopSideEffects(this.context, 'stop');
  }
}
