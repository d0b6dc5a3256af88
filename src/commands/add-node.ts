import { BaseCommand, type Needs } from '../cli/base-command.ts';
import { httpTo, openPorts, ownerSshTo } from '../cli/declaration/access.ts';
import { nodeArguments, overrideFlags, runFlags, timeoutFlag } from '../cli/flags/operations.ts';
import { optionFlags } from '../cli/flags/run-flags.ts';
import type { Result } from '../format/result.ts';
import { addNodeSpec } from '../operations/add-node/spec.ts';
import { addNodeOptions } from '../run-options/nodes.ts';
import { validateNodeInput } from '../runs/options/node-arguments.ts';
import { nodeOperation } from '../runs/runner/dispatch.ts';

export default class AddNode extends BaseCommand<typeof AddNode> {
  static override readonly section = 'whole_cluster';
  static override summary =
    'Adds a node to the cluster: checks, resets and joins it, then verifies that all members see it';
  static override description =
    'Resets the new node, which deletes its own data, and joins it to the cluster. The run blocks if that node has queues, or users or virtual hosts that the cluster lacks. Clients of the cluster stay connected. `remove-node` takes the node out again. `plan` runs the checks and changes nothing.';
  static override needs: Needs = {
    via: 'cluster',
    tag: 'administrator',
    lines: [
      httpTo('every member', 'administrator'),
      ownerSshTo('the members and the new node'),
      'the same RabbitMQ version installed and running on the new node, or --install',
      openPorts,
    ],
  };
  static override guide = 'docs/nodes.md';
  static override args = nodeArguments;
  static override flags = {
    ...optionFlags(addNodeOptions),
    ...runFlags,
    ...timeoutFlag(addNodeSpec),
    ...overrideFlags(addNodeSpec),
  };
  static override stopsGracefully = true;
  // Per request: a machine that lost power never answers, and other nodes must then be asked.
  static override timeout = 30;
  static override readonly formatter = 'table';
  static override examples = [
    '# Check that mq4 can join',
    'rabbitctl -C prod add-node plan rabbit@mq4',
    "# Join it, and replace its Erlang cookie with the cluster's",
    'rabbitctl -C prod add-node rabbit@mq4 --sync-cookie',
    '# Install RabbitMQ on a bare machine, and join it',
    'rabbitctl -C prod add-node mq4 --install',
    '# Join mq2 to the cluster of mq1, without a config file',
    'rabbitctl -n rabbit@mq1 add-node rabbit@mq2',
  ];

  override validate(): void {
    validateNodeInput(addNodeSpec, this.args.node, this.flags);
  }

  async run(): Promise<Result> {
    return nodeOperation(addNodeSpec, this.context);
  }
}
