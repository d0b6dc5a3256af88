import { NodeToolCommand } from '../cli/base-command.ts';
import { allowLeaderLosses } from '../cli/flags/scripts.ts';

export default class Drain extends NodeToolCommand<typeof Drain> {
  static override readonly section = 'upgrade';
  static override summary = 'Puts the node in maintenance mode: closes listeners and connections, moves leaders away';
  static override description =
    "The node's clients are disconnected, and its queue leaders move to other nodes. The command refuses if that would delete an auto-delete queue with waiting messages, or could drop flowing dead letters. `revive` ends the maintenance. `drain-node plan NODE` checks first that the cluster can spare the node.";
  static override readonly tool = 'rabbitmq-upgrade';
  static override hasData = false;
  static override readonly target = 'node';
  static override flags = allowLeaderLosses;
  static override examples = ['rabbitctl -n rabbit@mq1 drain'];

  override async sideEffects() {
    return (await import('../losses/stop-side-effects.ts')).stopSideEffects(this.context, 'drain');
  }
}
