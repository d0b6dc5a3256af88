import { BaseCommand, type Needs } from '../cli/base-command.ts';
import { httpTo, ownerSshTo } from '../cli/declaration/access.ts';
import { nodeArguments, overrideFlags, timeoutFlag } from '../cli/flags/operations.ts';
import { rollingFlags } from '../cli/flags/rolling.ts';
import { optionFlags } from '../cli/flags/run-flags.ts';
import type { Result } from '../format/result.ts';
import { restartNodeSpec } from '../operations/restart-node/spec.ts';
import { restartNodeOptions } from '../run-options/nodes.ts';
import { validateNodeInput } from '../runs/options/node-arguments.ts';
import { nodeOperation } from '../runs/runner/dispatch.ts';

export default class RestartNode extends BaseCommand<typeof RestartNode> {
  static override readonly section = 'whole_cluster';
  static override summary =
    'Restarts one node: drains, stops and starts it, then waits until its replicas have caught up';
  static override description =
    "The node's clients are disconnected, and must connect to another node. Its classic queues without a mirror are unavailable meanwhile. The run blocks if transient messages wait in them. `plan` names the queues at risk and changes nothing.";
  static override needs: Needs = {
    via: 'cluster',
    tag: 'administrator',
    lines: [httpTo('every node', 'administrator'), ownerSshTo('every node')],
  };
  static override risky = true;
  static override guide = 'docs/restarts.md';
  static override args = nodeArguments;
  static override flags = {
    ...optionFlags(restartNodeOptions),
    ...rollingFlags,
    ...timeoutFlag(restartNodeSpec),
    ...overrideFlags(restartNodeSpec),
  };
  static override stopsGracefully = true;
  // Per request: a machine that lost power never answers, and other nodes must then be asked.
  static override timeout = 30;
  static override readonly formatter = 'table';
  static override examples = [
    '# Check that the cluster can spare the node',
    'rabbitctl -C prod restart-node plan rabbit@mq2',
    '# Restart it, without a question',
    'rabbitctl -C prod restart-node rabbit@mq2 --yes',
  ];

  override validate(): void {
    validateNodeInput(restartNodeSpec, this.args.node, this.flags);
  }

  async run(): Promise<Result> {
    return nodeOperation(restartNodeSpec, this.context);
  }
}
