import type { Cluster } from '../cluster/cluster.js';
import type { NodeKind } from '../cluster/lock/run-kind.js';
import { memberNames } from '../cluster/members.js';
import type { Result } from '../format/result.js';
import { type NodeOperationFlags, nodeOptionsOf, parseNodeArguments } from './node-arguments.js';
import { type OperationInput, operation, withArguments } from './operation.js';

/** The command input of a node operation. */
export type NodeOperationInput = Omit<OperationInput, 'args'> & {
  readonly args: { readonly node: readonly string[] };
  readonly flags: NodeOperationFlags;
};

/** Runs an operation on the named nodes, or one of its subcommands. Throws UsageError for invalid arguments. */
export function nodeOperation(kind: NodeKind, context: NodeOperationInput): Result {
  const { action, nodes, run } = parseNodeArguments(kind, context.args.node);
  const [first] = nodes;
  const dispatch = (input: OperationInput) => operation(kind, input, () => nodeOptionsOf(kind, nodes, context.flags));
  const input = withArguments(context, { action, run });
  if (kind !== 'create-cluster' || first === undefined) return dispatch(input);
  return {
    kind: 'passed',
    verbatim: true,
    start: async (sink) => {
      const flags = { ...context.flags, node: context.flags.node ?? first };
      const result = dispatch({ ...input, flags, cluster: await clusterOfNode(context.cluster, first) });
      return result.kind === 'passed' ? result.start(sink) : 70;
    },
  };
}

/** Returns the cluster of this node, even if it is the only member so far. Other named nodes are not included. */
async function clusterOfNode(cluster: Cluster, name: string): Promise<Cluster> {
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
