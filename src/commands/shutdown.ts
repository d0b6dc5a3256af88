import { NodeToolCommand } from '../cli/base-command.ts';
import { flag } from '../cli/flags/input.ts';
import { allowLeaderLosses } from '../cli/flags/scripts.ts';

export default class Shutdown extends NodeToolCommand<typeof Shutdown> {
  static override readonly section = 'node_management';
  static override summary = 'Stops RabbitMQ and the runtime of the node';
  static override description =
    "The node's clients are disconnected at once. The command refuses if that would delete waiting messages, such as those that are not persistent, or could drop flowing dead letters. `start-node` starts it again. `drain-node plan NODE` checks first that the cluster can spare it.";
  static override readonly tool = 'rabbitmqctl';
  static override hasData = false;
  static override waits = true;
  static override risky = true;
  static override readonly target = 'node';
  static override flags = {
    ...allowLeaderLosses,
    wait: { ...flag('do not wait for the process to exit'), default: true },
  };
  static override examples = ['rabbitctl -n rabbit@mq1 shutdown'];

  override async sideEffects() {
    return (await import('../losses/stop-side-effects.ts')).stopSideEffects(this.context, 'stop');
  }
}
