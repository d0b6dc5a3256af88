import { NodeToolCommand } from '../cli/base-command.ts';

export default class ForceGc extends NodeToolCommand<typeof ForceGc> {
  static override readonly section = 'operations';
  static override summary = 'Forces garbage collection in every process of the node';
  static override description =
    'A busy node can slow down for a moment. Clients stay connected, and nothing is lost. `memory_breakdown` shows what uses the memory.';
  static override readonly tool = 'rabbitmqctl';
  static override hasData = false;
  static override risky = true;
  static override readonly target = 'node';
  static override allNodes = true;
  static override modifiesNode = true;
  static override examples = ['rabbitctl -n rabbit@mq1 force_gc'];
}
