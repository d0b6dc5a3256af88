import type { Node } from '../../cluster/cluster.ts';
import { isFullName } from '../../config/addresses.ts';
import type { Result } from '../../format/result.ts';
import { readMachine } from '../../runs/install/machine.ts';
import { parseNodeArguments } from '../../runs/options/node-arguments.ts';
import { clusterOfNode } from '../../runs/reach/cluster-of-node.ts';
import { fullName } from '../../runs/reach/open-run-nodes.ts';
import { type RecordedRun, stateDirectory, unfinishedRun } from '../../runs/records/journal.ts';
import { installsFirstNode } from '../../runs/records/plan.ts';
import { type NodeOperationInput, type OperationInput, operation, withArguments } from '../../runs/runner/dispatch.ts';
import type { CreationFlags } from './options.ts';
import { createClusterSpec } from './spec.ts';

/** Runs `create-cluster` or one of its subcommands through the first node. Throws UsageError for invalid arguments. */
export function runCreateCluster(context: NodeOperationInput<CreationFlags>): Result {
  const { action, nodes, run } = parseNodeArguments(createClusterSpec, context.args.node);
  const dispatch = (input: OperationInput) =>
    operation(createClusterSpec, input, () => createClusterSpec.options(context.flags, nodes));
  const input = withArguments(context, { action, run });
  if (action === 'history') return dispatch(input);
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
      const cluster = await clusterOfNode(context.cluster, first, context.note);
      cluster.awaitsInstall = installs ? await needsInstall(await cluster.target()) : isAtFirstNode(installation);
      const result = dispatch({ ...input, flags, cluster });
      return result.kind === 'passed' ? result.start(sink) : 70;
    },
  };
}

function unfinishedInstallation({ env, cluster }: NodeOperationInput, members: readonly string[]) {
  const recorded = unfinishedRun(stateDirectory(env), createClusterSpec, { cluster: cluster.name, members });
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
