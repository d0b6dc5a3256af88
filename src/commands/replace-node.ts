import { BaseCommand, type Needs } from '../cli/base-command.ts';
import { exceptDeadNode, httpTo, openPorts, ownerSshTo } from '../cli/declaration/access.ts';
import { overrideFlags, replaceArguments, runFlags, timeoutFlag } from '../cli/flags/operations.ts';
import { optionFlags } from '../cli/flags/run-flags.ts';
import type { Result } from '../format/result.ts';
import { replaceNodeSpec } from '../operations/replace-node/spec.ts';
import { replaceNodeOptions } from '../run-options/nodes.ts';
import { validateNodeInput } from '../runs/options/node-arguments.ts';
import { nodeOperation } from '../runs/runner/dispatch.ts';

export default class ReplaceNode extends BaseCommand<typeof ReplaceNode> {
  static override readonly section = 'whole_cluster';
  static override summary =
    'Replaces a running or dead member with a new node, which gets all replicas before the old one leaves';
  static override description =
    "Resets the new node, which deletes its own data, and joins it. When its replicas have caught up, the old node's clients are disconnected and that node leaves the cluster. The run blocks if a queue would be lost. To undo this, replace the node again. `plan` runs the checks and changes nothing.";
  static override needs: Needs = {
    via: 'cluster',
    tag: 'administrator',
    lines: [
      httpTo('every remaining node', 'administrator'),
      ownerSshTo('the members and the new node'),
      exceptDeadNode,
      'the same RabbitMQ version installed and running on the new node',
      openPorts,
    ],
  };
  static override guide = 'docs/nodes.md';
  static override args = replaceArguments;
  static override flags = {
    ...optionFlags(replaceNodeOptions),
    ...runFlags,
    ...timeoutFlag(replaceNodeSpec),
    ...overrideFlags(replaceNodeSpec),
  };
  static override stopsGracefully = true;
  // Per request: a machine that lost power never answers, and other nodes must then be asked.
  static override timeout = 30;
  static override readonly formatter = 'table';
  static override examples = [
    '# Check that mq4 can replace mq2',
    'rabbitctl -C prod replace-node plan rabbit@mq2 rabbit@mq4',
    "# Replace it, and give mq4 the cluster's Erlang cookie",
    'rabbitctl -C prod replace-node rabbit@mq2 rabbit@mq4 --sync-cookie',
  ];

  override validate(): void {
    validateNodeInput(replaceNodeSpec, this.args.node, this.flags);
  }

  async run(): Promise<Result> {
    return nodeOperation(replaceNodeSpec, this.context);
  }
}
