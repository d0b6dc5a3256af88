import { NodeToolCommand } from '../../cli/base-command.ts';
import { flag, text } from '../../cli/flags/input.ts';

export default class StreamsShrink extends NodeToolCommand<typeof StreamsShrink> {
  static override readonly section = 'cluster_management';
  static override summary = 'Removes all stream replicas from a node; since 4.2.3';
  static override description =
    "The node's copies are deleted, so each stream may tolerate fewer node failures, and consumers that read from them are interrupted. `streams grow` adds new copies. `remove-node plan NODE` lists the node's replicas.";
  static override readonly tool = 'rabbitmq-streams';
  static override risky = true;
  static override readonly formatter = 'table';
  static override args = { node: text('node to remove the replicas from') };
  static override flags = { 'errors-only': flag('list only failures') };
  static override examples = ['rabbitctl streams shrink rabbit@mq3'];
}
