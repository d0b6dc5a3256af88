import { BaseCommand, type Needs } from '../cli/base-command.ts';
import { httpTo, rootSshTo } from '../cli/declaration/access.ts';
import { nodeArguments, overrideFlags, runFlags, timeoutFlag } from '../cli/flags/operations.ts';
import { optionFlags } from '../cli/flags/run-flags.ts';
import type { Result } from '../format/result.ts';
import { repairOperation } from '../operations/repair-node/entry.ts';
import { repairNodeSpec } from '../operations/repair-node/spec.ts';
import { repairNodeOptions } from '../run-options/nodes.ts';
import { validateNodeInput } from '../runs/options/node-arguments.ts';

export default class RepairNode extends BaseCommand<typeof RepairNode> {
  static override readonly section = 'whole_cluster';
  static override summary =
    'Diagnoses a node that is down, damaged, partitioned, forgotten or empty, and brings it back without deleting its data';
  static override description =
    "Depending on the diagnosis, this starts the node, restarts it, or moves its data aside and joins it again. A stop disconnects the node's clients. The old data stays on the machine. A repair that gives up messages or changes, such as those on the losing side of a partition, cannot be undone and needs an --allow-… option. `plan` shows the diagnosis and changes nothing.";
  static override needs: Needs = {
    via: 'cluster',
    tag: 'administrator',
    lines: [httpTo('every running node', 'administrator'), rootSshTo('every node')],
  };
  static override risky = true;
  static override guide = 'docs/troubleshooting.md';
  static override args = nodeArguments;
  static override flags = {
    ...optionFlags(repairNodeOptions),
    ...runFlags,
    ...timeoutFlag(repairNodeSpec),
    ...overrideFlags(repairNodeSpec),
  };
  static override stopsGracefully = true;
  // Per request: a machine that lost power never answers, and other nodes must then be asked.
  static override timeout = 30;
  static override readonly formatter = 'table';
  static override examples = [
    '# See the diagnosis and the steps of the repair',
    'rabbitctl -C prod repair-node plan rabbit@mq3',
    '# Repair the node',
    'rabbitctl -C prod repair-node rabbit@mq3',
  ];

  override validate(): void {
    validateNodeInput(repairNodeSpec, this.args.node, this.flags);
  }

  async run(): Promise<Result> {
    return repairOperation(this.context);
  }
}
