import { BaseCommand, type Needs } from '../cli/base-command.ts';
import { httpTo, ownerSshTo } from '../cli/declaration/access.ts';
import { nodeArguments, overrideFlags, runFlags, timeoutFlag } from '../cli/flags/operations.ts';
import { optionFlags } from '../cli/flags/run-flags.ts';
import type { Result } from '../format/result.ts';
import { drainNodeSpec } from '../operations/drain-node/spec.ts';
import { drainNodeOptions } from '../run-options/nodes.ts';
import { validateNodeInput } from '../runs/options/node-arguments.ts';
import { nodeOperation } from '../runs/runner/dispatch.ts';

export default class DrainNode extends BaseCommand<typeof DrainNode> {
  static override readonly section = 'whole_cluster';
  static override summary = 'Drains a node if the cluster can spare it, waits until it is empty, and leaves it drained';
  static override description =
    'Puts the node into maintenance mode: its clients are disconnected and must connect to another node, and its leaders of quorum queues and streams move. Classic queues stay on it. `revive` ends the maintenance. `plan` checks that the cluster can spare the node, and changes nothing.';
  static override needs: Needs = {
    via: 'cluster',
    tag: 'administrator',
    lines: [httpTo('every node', 'administrator'), ownerSshTo('the node to drain')],
  };
  static override guide = 'docs/restarts.md';
  static override args = nodeArguments;
  static override flags = {
    ...optionFlags(drainNodeOptions),
    ...runFlags,
    ...timeoutFlag(drainNodeSpec),
    ...overrideFlags(drainNodeSpec),
  };
  static override stopsGracefully = true;
  // Per request: a machine that lost power never answers, and other nodes must then be asked.
  static override timeout = 30;
  static override readonly formatter = 'table';
  static override examples = [
    '# Check that the cluster can spare the node',
    'rabbitctl -C prod drain-node plan rabbit@mq2',
    '# Drain it',
    'rabbitctl -C prod drain-node rabbit@mq2',
    '# Return it to service afterwards',
    'rabbitctl -C prod -n rabbit@mq2 revive',
  ];

  override validate(): void {
    validateNodeInput(drainNodeSpec, this.args.node, this.flags);
  }

  async run(): Promise<Result> {
    return nodeOperation(drainNodeSpec, this.context);
  }
}
