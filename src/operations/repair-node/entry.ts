import { getGlobalParameter } from '../../api/parameters.ts';
import type { Cluster, Node } from '../../cluster/cluster.ts';
import { lockParameter } from '../../cluster/stored-runs/lock-record.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { asUnknownUnlessUnreadable } from '../../cluster/stored-runs/stored-version.ts';
import { isFullName } from '../../config/addresses.ts';
import { collectFacts } from '../../diagnosis/collect-facts.ts';
import { diagnose } from '../../diagnosis/diagnose.ts';
import { diagnoseReplicas } from '../../diagnosis/diagnose-node.ts';
import { type NodeFacts, runs } from '../../diagnosis/facts.ts';
import { isGivenUp } from '../../diagnosis/given-up.ts';
import { explanation } from '../../diagnosis/incident.ts';
import { compareData, largestSide, sideOf } from '../../diagnosis/sides.ts';
import { asUnknown, CheckFailed, UsageError } from '../../errors.ts';
import type { Result } from '../../format/result.ts';
import type { repairNodeOptions } from '../../run-options/nodes.ts';
import { readOutageLock } from '../../runs/lock/outage-lock.ts';
import { lockedBy } from '../../runs/lock/run-lock.ts';
import { parseNodeArguments } from '../../runs/options/node-arguments.ts';
import type { FlagsFor } from '../../runs/options/operation-flags.ts';
import { clusterOfNode } from '../../runs/reach/cluster-of-node.ts';
import { fullName } from '../../runs/reach/open-run-nodes.ts';
import { stateDirectory, unfinishedRun } from '../../runs/records/journal.ts';
import { type NodeOperationInput, type OperationInput, operation, withArguments } from '../../runs/runner/dispatch.ts';
import { commandToType } from '../../text/advice.ts';
import { startClusterSpec } from '../start-cluster/spec.ts';
import type { RepairPlan } from './options.ts';
import { repairNodeSpec, survivorSpec } from './spec.ts';

type RepairInput = NodeOperationInput<FlagsFor<typeof repairNodeOptions>>;

/**
 * Runs `repair-node` or one of its subcommands. The diagnosis comes first, because it decides which nodes speak for the
 * cluster. Its task throws CheckFailed if rabbitctl has no remedy.
 */
export function repairOperation(context: RepairInput): Result {
  const { action, nodes, run } = parseNodeArguments(repairNodeSpec, context.args.node);
  const input = withArguments(context, { action, run });
  const options = () => repairNodeSpec.options(context.flags, nodes);
  if (action === 'history') return operation(repairNodeSpec, input, options);
  const [word] = nodes;
  return {
    kind: 'passed',
    verbatim: true,
    start: async (sink) => {
      const result = word === undefined ? await openRun(input, options) : await newRun(context, input, word);
      return result.kind === 'passed' ? result.start(sink) : 70;
    },
  };
}

/** Goes through a node that has the lock. Of two nodes, the emptied one and its peer both list only themselves. */
async function openRun(input: OperationInput, options: () => RunOptions): Promise<Result> {
  const recorded = recordedSurvivor(input);
  if (recorded !== undefined) return operation(survivorSpec, await through(input, { name: recorded }), options);
  const facts = await collectFacts(input.cluster, [], { apiOnly: true });
  const answering = facts.filter(({ view }) => view !== undefined);
  const locks = await Promise.all((await input.cluster.named(answering.map(({ name }) => name))).map(hasLock));
  const locked = answering.filter((_, index) => locks[index]);
  const names = facts.map(({ name }) => name);
  // The lock in the cluster may be that of a run which the loss of the majority has interrupted.
  const held = locked.length === 0 || input.flags['take-over'] ? await lockOnMachines(input.cluster, names) : undefined;
  const [survivor] = held?.members ?? [];
  if (survivor !== undefined) return operation(survivorSpec, await through(input, { name: survivor }), options);
  const side = largestSide(locked.length > 0 ? locked : facts, facts);
  return operation(repairNodeSpec, await through(input, side?.nodes[0]), options);
}

/** The node of an unfinished run with --gone in this machine's journal. */
function recordedSurvivor({ cluster, env }: OperationInput): string | undefined {
  const members = configuredNames(cluster);
  const plan: RepairPlan | undefined = unfinishedRun(stateDirectory(env), repairNodeSpec, {
    cluster: cluster.name,
    members,
  })?.plan;
  return plan?.options.gone && plan.members[0];
}

/** Finds the lock of a run with --gone. A lost machine may refuse the login. */
async function lockOnMachines(cluster: Cluster, names: readonly string[]) {
  const read = (node: Node) => readOutageLock([{ name: node.name, node }]).catch(asUnknownUnlessUnreadable);
  return (await Promise.all((await cluster.named(names)).map(read))).find((held) => held?.kind === 'repair-node');
}

async function hasLock({ api }: Node): Promise<boolean> {
  // The run reports the error if it has to use this node.
  return (await getGlobalParameter(api, lockParameter).catch(asUnknown)) !== undefined;
}

async function newRun({ flags }: RepairInput, input: OperationInput, word: string): Promise<Result> {
  const name = await resolveName(input.cluster, word);
  const options = repairNodeSpec.options(flags, [name]);
  if (flags.gone !== undefined) {
    const gone = [...new Set(await Promise.all(flags.gone.map((one) => resolveName(input.cluster, one))))];
    if (gone.length === 0 || gone.includes(name))
      throw new UsageError(`--gone must name the other members, and not ${name}, which stays`);
    return operation(survivorSpec, await through(input, { name }), () => ({ ...options, gone }));
  }
  const [facts, held] = await Promise.all([collectFacts(input.cluster, [name]), lockOnMachines(input.cluster, [name])]);
  if (held !== undefined) throw lockedBy(held);
  const incident = diagnose(name, facts) ?? (await diagnoseSound(input.cluster, soundMember(name, facts)));
  if (incident === undefined) return operation(repairNodeSpec, await through(input, { name }), () => options);
  const { cause, problem: message, evidence, remedy } = incident;
  if (remedy === undefined) {
    throw new CheckFailed(`${name} ${message}`, {
      node: name,
      hint: `${explanation(incident)}\n${cause === 'lost-majority' ? 'Nothing was changed.' : 'repair-node cannot do this for you, and has changed nothing.'}`,
    });
  }
  if (remedy === 'start-cluster') {
    for (const line of [`${name} ${message}.`, ...evidence, 'The remedy is start-cluster.']) input.note(line);
    return operation(startClusterSpec, input, () => startClusterSpec.options(flags, []));
  }
  const node = facts.find((one) => one.name === name) ?? { name };
  const peers = facts.filter(
    (other) =>
      other !== node && !isGivenUp(other, facts) && (listsNode(other, name) || compareData(node, [other]) === 'same'),
  );
  const peer = largestSide(peers, facts)?.nodes.find((other) => other !== node);
  if (remedy === 'rejoin' && !peer?.view && input.cluster.nodes.some(({ host }) => host.container)) {
    throw new CheckFailed(`${name} ${message}, but the repair needs the HTTP API of another member`, {
      node: name,
      hint: 'Nothing was changed. Give each node its own url in the config file. For pods, set port_forward = true in place of the url.',
    });
  }
  const repair = { cause, remedy, message, evidence };
  return operation(repairNodeSpec, await through(input, peer), () => ({ ...options, repair }));
}

async function diagnoseSound(cluster: Cluster, { name }: NodeFacts) {
  const [node] = await cluster.named([name]);
  return node && diagnoseReplicas(node);
}

const configuredNames = ({ nodes, listedNames = [] }: Cluster): readonly string[] =>
  [...nodes.map(({ name }) => name), ...listedNames].filter(isFullName);

const listsNode = ({ view }: NodeFacts, name: string): boolean => view?.members.includes(name) === true;

async function resolveName(cluster: Cluster, word: string): Promise<string> {
  const configured = configuredNames(cluster);
  if (isFullName(word) || configured.length > 0) return fullName(word, [...new Set(configured)]);
  return fullName(
    word,
    (await cluster.members()).map(({ name }) => name),
  );
}

/** Returns a node without an incident if it is a working member. Throws CheckFailed otherwise. */
function soundMember(name: string, facts: readonly NodeFacts[]): NodeFacts {
  const node = facts.find((one) => one.name === name);
  const side = node && sideOf(node, facts);
  const isSound = side?.agrees === true && side.names.length >= (largestSide(facts, facts)?.names.length ?? 0);
  // With Khepri, only the cluster ids tell a member from one that has lost its data.
  const untold = side?.nodes.find(({ view, machine, clusterId }) => view && machine?.data?.khepri && !clusterId);
  if (isSound && untold !== undefined && side.members.length > 1) {
    throw new CheckFailed(
      `the metadata of ${name} could not be compared: ${untold.name} did not report its cluster id`,
      {
        node: name,
        hint: `Nothing was changed. To see the reason: ${commandToType('health')}`,
      },
    );
  }
  if (node?.view !== undefined && isSound) return node;
  const state =
    node !== undefined && runs(node)
      ? 'runs, but its view or its HTTP API differs from that of the others'
      : 'does not answer over HTTP';
  throw new CheckFailed(`${name} ${state}, and shows no incident that repair-node knows`, {
    node: name,
    hint: `Nothing was changed. To examine it: ${commandToType('doctor', [name])}`,
  });
}

/** Sends the run's requests to this node: the broken node may answer too, with a cluster of its own. */
async function through(input: OperationInput, entry: NodeFacts | undefined): Promise<OperationInput> {
  if (entry === undefined) return input;
  const flags = { ...input.flags, node: input.flags.node && entry.name };
  return { ...input, flags, cluster: await clusterOfNode(input.cluster, entry.name, input.note) };
}
