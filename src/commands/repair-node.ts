import { BaseCommand, type Needs } from '../cli/base-command.js';
import { rabbitctlOnly } from '../cli/flags/input.js';
import { keepConnections, nodeArguments, overrideFlags, runFlags, syncCookie } from '../cli/flags/operations.js';
import { nameListOption } from '../cli/flags/rolling.js';
import { httpTo, rootSshTo } from '../cli/support/access.js';
import type { Result } from '../format/result.js';
import { repairOperation } from '../operations/repair-node/entry.js';
import { repairNodeSpec } from '../operations/repair-node/spec.js';
import { validateNodeInput } from '../runs/options/node-arguments.js';

export default class RepairNode extends BaseCommand<typeof RepairNode> {
  static override readonly section = 'whole_cluster';
  static override summary =
    'Diagnoses a node that is down, damaged, partitioned, forgotten or empty, and brings it back without deleting its data';
  static override needs: Needs = {
    via: 'cluster',
    tag: 'administrator',
    lines: [httpTo('every running node', 'administrator'), rootSshTo('every node')],
  };
  static override risky = true;
  static override guide = 'docs/troubleshooting.md';
  static override args = nodeArguments;
  static override flags = {
    gone: rabbitctlOnly(
      nameListOption('the members that are gone for good, comma-separated: the node becomes a cluster of one'),
    ),
    'sync-cookie': syncCookie,
    'keep-connections': keepConnections,
    ...runFlags,
    ...overrideFlags(repairNodeSpec),
  };
  static override stopsGracefully = true;
  // Per request: a machine that lost power never answers, and other nodes must then be asked.
  static override timeout = 30;
  static override readonly formatter = 'table';
  static override examples = [
    'rabbitctl -C prod repair-node plan rabbit@mq3',
    'rabbitctl -C prod repair-node rabbit@mq3',
  ];

  override validate(): void {
    validateNodeInput(repairNodeSpec, this.args.node, this.flags);
  }

  async run(): Promise<Result> {
    return repairOperation(this.context);
  }
}
