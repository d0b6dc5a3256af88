import { BaseCommand, type Needs } from '../cli/base-command.ts';
import { exceptDeadNode, httpTo, ownerSshTo } from '../cli/declaration/access.ts';
import { nodeArguments, overrideFlags, runFlags, timeoutFlag } from '../cli/flags/operations.ts';
import { optionFlags } from '../cli/flags/run-flags.ts';
import type { Result } from '../format/result.ts';
import { removeNodeSpec } from '../operations/remove-node/spec.ts';
import { removeNodeOptions } from '../run-options/nodes.ts';
import { validateNodeInput } from '../runs/options/node-arguments.ts';
import { nodeOperation } from '../runs/runner/dispatch.ts';

export default class RemoveNode extends BaseCommand<typeof RemoveNode> {
  static override readonly section = 'whole_cluster';
  static override summary =
    'Removes a running or dead member from the cluster without losing data or leaving anything behind';
  static override description =
    "Disconnects the node's clients, removes its replicas and takes it out of the cluster. The run blocks if a queue exists only on that node. `add-node` can join the node again, without its old data. `plan` lists its replicas and changes nothing.";
  static override needs: Needs = {
    via: 'cluster',
    tag: 'administrator',
    lines: [httpTo('every remaining node', 'administrator'), ownerSshTo('every node'), exceptDeadNode],
  };
  static override risky = true;
  static override guide = 'docs/nodes.md';
  static override args = nodeArguments;
  static override flags = {
    ...optionFlags(removeNodeOptions),
    ...runFlags,
    ...timeoutFlag(removeNodeSpec),
    ...overrideFlags(removeNodeSpec),
  };
  static override stopsGracefully = true;
  // Per request: a machine that lost power never answers, and other nodes must then be asked.
  static override timeout = 30;
  static override readonly formatter = 'table';
  static override examples = [
    "# List the node's replicas, and check that it can leave",
    'rabbitctl -C prod remove-node plan rabbit@mq4',
    '# Remove it',
    'rabbitctl -C prod remove-node rabbit@mq4',
  ];

  override validate(): void {
    validateNodeInput(removeNodeSpec, this.args.node, this.flags);
  }

  async run(): Promise<Result> {
    return nodeOperation(removeNodeSpec, this.context);
  }
}
