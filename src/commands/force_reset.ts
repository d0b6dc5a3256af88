import { NodeToolCommand } from '../cli/base-command.ts';

export default class ForceReset extends NodeToolCommand<typeof ForceReset> {
  static override readonly section = 'cluster_management';
  static override summary = 'After stop_app: resets the node to its initial state without notifying its cluster';
  static override description =
    "The node's messages and definitions cannot be brought back, and the other members still list the node. `repair-node plan NODE` shows whether it can be repaired with its data kept.";
  static override readonly tool = 'rabbitmqctl';
  static override hasData = false;
  static override risky = true;
  static override readonly target = 'node';
  static override examples = ['rabbitctl -n rabbit@mq2 force_reset'];
}
