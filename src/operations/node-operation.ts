import type { Cluster, Node } from '../cluster/cluster.js';
import { memberNames } from '../cluster/discovery.js';
import type { NodeKind } from '../cluster/runs/run-kind.js';
import { isFullName } from '../config/node-name.js';
import type { Result } from '../format/result.js';
import { readMachine } from './install/machine.js';
import { fullName } from './nodes/open-run-nodes.js';
import { type OperationInput, operation, withArguments } from './operation.js';
import { type NodeOperationFlags, nodeOptionsOf, parseNodeArguments } from './options/node-arguments.js';
import { type RecordedRun, stateDirectory, unfinishedRun } from './records/journal.js';
import { installsFirstNode } from './records/plan.js';

/** The command input of a node operation. */
export type NodeOperationInput = Omit<OperationInput, 'args'> & {
  readonly args: { readonly node: readonly string[] };
  readonly flags: NodeOperationFlags;
};

/** Runs an operation on the named nodes, or one of its subcommands. Throws UsageError for invalid arguments. */
export function nodeOperation(kind: NodeKind, context: NodeOperationInput): Result {
  const { action, nodes, run } = parseNodeArguments(kind, context.args.node);
  const dispatch = (input: OperationInput) => operation(kind, input, () => nodeOptionsOf(kind, nodes, context.flags));
  const input = withArguments(context, { action, run });
  if (kind !== 'create-cluster' || action === 'history') return dispatch(input);
  const known = context.cluster.nodes.map(({ name }) => name).filter(isFullName);
  const [named] = nodes;
  const installation = named === undefined ? unfinishedInstallation(context, known) : undefined;
  const installs = named !== undefined && context.flags.install === true;
  const first = installs ? fullName(named, known) : (named ?? installation?.plan.members[0]);
  if (first === undefined) return dispatch(input);
  return {
    kind: 'passed',
    verbatim: true,
    start: async (sink) => {
      const flags = { ...context.flags, node: context.flags.node ?? first };
      const cluster = await clusterOfNode(context.cluster, first);
      cluster.awaitsInstall = installs ? await needsInstall(await cluster.target()) : isAtFirstNode(installation);
      const result = dispatch({ ...input, flags, cluster });
      return result.kind === 'passed' ? result.start(sink) : 70;
    },
  };
}

function unfinishedInstallation({ env, cluster }: NodeOperationInput, members: readonly string[]) {
  const recorded = unfinishedRun(stateDirectory(env), 'create-cluster', { cluster: cluster.name, members });
  return recorded?.plan.options.install ? recorded : undefined;
}

/** True if the run installs the first node and has not finished it. */
const isAtFirstNode = (recorded: RecordedRun | undefined): boolean =>
  recorded !== undefined &&
  installsFirstNode(recorded.plan) &&
  !recorded.events.some(({ event }) => event === 'node-done');

/** A first node with data stays as it is, and the others copy its setup. The plan reports the claim of another run. */
async function needsInstall(node: Node): Promise<boolean> {
  const { data, claim } = await readMachine({ name: node.name, node });
  return data === undefined || claim !== undefined;
}

/** Returns the cluster of this node, even if it is the only member so far. Other named nodes are not included. */
async function clusterOfNode(cluster: Cluster, name: string): Promise<Cluster> {
  const [node] = await cluster.named([name]);
  if (node === undefined) return cluster;
  const own: Cluster = {
    ...{ name: cluster.name, nodes: [node], api: node.api },
    target: async () => node,
    answering: async () => node,
    version: () => node.version(),
    async members() {
      return this.awaitsInstall ? [node] : cluster.named(await memberNames(node.api));
    },
    named: (names) => cluster.named(names),
    close: () => cluster.close(),
  };
  return own;
}
