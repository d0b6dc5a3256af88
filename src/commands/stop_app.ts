import { NodeToolCommand } from '../cli/base-command.ts';
import { allowLeaderLosses } from '../cli/flags/scripts.ts';

export default class StopApp extends NodeToolCommand<typeof StopApp> {
  static override readonly section = 'node_management';
  static override summary = 'Stops the RabbitMQ application, leaving the runtime (Erlang VM) running';
  static override description =
    "The node's clients are disconnected at once. The command refuses if that would delete waiting messages, such as those that are not persistent, or could drop flowing dead letters. `start_app` starts it again. `drain-node plan NODE` checks first that the cluster can spare it.";
  static override readonly tool = 'rabbitmqctl';
  static override hasData = false;
  static override risky = true;
  static override readonly target = 'node';
  static override flags = allowLeaderLosses;
  static override examples = ['rabbitctl -n rabbit@mq2 stop_app'];

  override async sideEffects() {
    return (await import('../losses/stop-side-effects.ts')).stopSideEffects(this.context, 'stop');
  }
}
