import { BaseCommand, type Needs } from '../cli/base-command.js';
import {
  customCommandFlags,
  keepConnections,
  overrideFlags,
  replaceArguments,
  runFlags,
  syncCookie,
} from '../cli/flags/operations.js';
import { exceptDeadNode, httpTo, openPorts, ownerSshTo } from '../cli/support/access.js';
import type { Result } from '../format/result.js';
import { replaceNodeSpec } from '../operations/replace-node/spec.js';
import { validateNodeInput } from '../runs/options/node-arguments.js';
import { nodeOperation } from '../runs/runner/dispatch.js';

export default class ReplaceNode extends BaseCommand<typeof ReplaceNode> {
  static override readonly section = 'whole_cluster';
  static override summary =
    'Replaces a running or dead member with a new node, which gets all replicas before the old one leaves';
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
    'sync-cookie': syncCookie,
    'keep-connections': keepConnections,
    ...runFlags,
    ...customCommandFlags,
    ...overrideFlags(replaceNodeSpec),
  };
  static override stopsGracefully = true;
  // Per request: a machine that lost power never answers, and other nodes must then be asked.
  static override timeout = 30;
  static override readonly formatter = 'table';
  static override examples = [
    'rabbitctl -C prod replace-node plan rabbit@mq2 rabbit@mq4',
    'rabbitctl -C prod replace-node rabbit@mq2 rabbit@mq4 --sync-cookie',
  ];

  override validate(): void {
    validateNodeInput(replaceNodeSpec, this.args.node, this.flags);
  }

  async run(): Promise<Result> {
    return nodeOperation(replaceNodeSpec, this.context);
  }
}
