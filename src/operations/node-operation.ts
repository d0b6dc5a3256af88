import type { Cluster } from '../cluster/cluster.js';
import { memberNames } from '../cluster/members.js';
import type { Result } from '../format/result.js';
import { askedOfNode, type NodeOptions, nodeOptionsOf } from './asked-node.js';
import { type Asked, operation, withArguments } from './operation.js';
import type { NodeKind } from './run-kind.js';

/** The command input of a node operation. */
export type AskedOfCommand = Omit<Asked, 'args'> & {
  readonly args: { readonly node: readonly string[] };
  readonly flags: NodeOptions;
};

/** Runs an operation on the named nodes, or one of its subcommands. Throws UsageError for invalid arguments. */
export function nodeOperation(kind: NodeKind, context: AskedOfCommand): Result {
  const { action, nodes, run } = askedOfNode(kind, context.args.node);
  const [first] = nodes;
  const act = (asked: Asked) => operation(kind, asked, () => nodeOptionsOf(kind, nodes, context.flags));
  const asked = withArguments(context, { action, run });
  if (kind !== 'create-cluster' || first === undefined) return act(asked);
  return {
    kind: 'passed',
    verbatim: true,
    start: async (sink) => {
      const flags = { ...context.flags, node: context.flags.node ?? first };
      const result = act({ ...asked, flags, cluster: await startingFrom(context.cluster, first) });
      return result.kind === 'passed' ? result.start(sink) : 70;
    },
  };
}

/** Returns the cluster of this node, even if it is the only member so far. Other named nodes are not included. */
async function startingFrom(cluster: Cluster, name: string): Promise<Cluster> {
  const [node] = await cluster.named([name]);
  if (node === undefined) return cluster;
  return {
    ...{ name: cluster.name, nodes: [node], api: node.api },
    target: async () => node,
    answering: async () => node,
    version: () => node.version(),
    members: async () => cluster.named(await memberNames(node.api)),
    named: (names) => cluster.named(names),
    close: () => cluster.close(),
  };
}
