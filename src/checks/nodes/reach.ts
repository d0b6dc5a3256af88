import { ApiUnavailable, NoConnectionInTime } from '../../api/errors.ts';
import { hasMajority } from '../../cluster/sight.ts';
import { asUnknown, NotPermitted, TimedOut } from '../../errors.ts';
import { commandOnMachine, commandToType, containerOfNode, lines, startAdvice } from '../../text/advice.ts';
import { answering, type NodeAnswers, rowOf, type Snapshot } from '../facts/snapshot.ts';
import { type HealthFinding, joinNames, type Outcome, outcome } from '../finding.ts';
import { areUsedUp, describeUsedUp, readDescriptors } from '../machine/descriptors.ts';

/**
 * Finds members that do not answer although no peer reports them as out. If no node answers, reports them all. If some
 * only wait for a hanging node, reports that node and marks them as not checked.
 */
export function checkReach({ nodes }: Snapshot, members: readonly string[], isOut: ReadonlySet<string>): Outcome {
  const silent = nodes.filter(
    ({ name, view, indirect }) =>
      view === undefined &&
      (indirect === undefined || rowOf(name, nodes) === undefined) &&
      !isOut.has(name) &&
      (members.length === 0 || members.includes(name)),
  );
  const hanging = nodes.filter(hangs).map(({ name }) => name);
  // The majority is not to blame for a node that it waits for.
  const awaitedBy = ({ sight }: NodeAnswers) =>
    hanging.length > 0 || !sight || !hasMajority(sight)
      ? hanging
      : sight.awaited.filter((name) =>
          silent.some((one) => one.name === name && !(one.sight && hasMajority(one.sight))),
        );
  const waiting = silent.filter((member) => waitsForPeer(member) && awaitedBy(member).length > 0);
  const found = silent.filter((member) => !waiting.includes(member));
  return outcome(
    found.map((member) => findingOf(member, nodes, waiting)),
    waiting.map((member) => ({
      check: 'reach',
      node: member.name,
      reason: `it answers local requests, but cluster-wide requests wait for ${joinNames(awaitedBy(member))}`,
    })),
  );
}

/** A node without file descriptors looks like one that hangs, but needs no kill. Only its machine tells them apart. */
export async function withDescriptors(
  finding: HealthFinding,
  { nodes, apiOnly, hasNotes }: Snapshot,
): Promise<HealthFinding> {
  const member = nodes.find(({ name }) => name === finding.node);
  if (member === undefined || !['reach', 'running'].includes(finding.check)) return finding;
  const isSeenRunning = rowOf(member.name, nodes) !== undefined;
  if (!hangs(member) && !(isSeenRunning && member.problem instanceof TimedOut)) return finding;
  // The machine may hang too, for longer than a monitoring system waits.
  const descriptors = apiOnly || !hasNotes ? undefined : await readDescriptors(member.node).catch(asUnknown);
  if (descriptors === undefined) {
    const doubt = 'Its open files were not counted. A node that has used up its file descriptors looks the same.';
    return hangs(member) ? { ...finding, advice: lines(doubt, finding.advice) } : finding;
  }
  if (!areUsedUp(descriptors)) return finding;
  const peer = answering(nodes).find((other) => rowOf(member.name, [other]) !== undefined);
  return { ...finding, ...(await describeUsedUp(member.name, descriptors, peer?.node)) };
}

function findingOf(member: NodeAnswers, nodes: readonly NodeAnswers[], waiting: readonly NodeAnswers[]): HealthFinding {
  const finding = { check: 'reach', level: 'critical', node: member.name } as const;
  const reason = member.problem?.message ?? 'no answer';
  if (hangs(member)) {
    const others = waiting.length === 0 ? '' : `, and ${joinNames(waiting.map(({ name }) => name))} wait for it`;
    return {
      ...finding,
      problem: `hangs: its port accepts connections but does not answer${others}`,
      advice: hangingAdvice(member.name),
    };
  }
  if (member.sight !== undefined) {
    return {
      ...finding,
      problem: `is cut off: it runs, but gets no answer from ${joinNames(member.sight.awaited)}`,
      advice: `Check the network between the nodes (port 25672, both directions): ${commandToType('doctor', [member.name])}`,
    };
  }
  if (waitsForPeer(member)) {
    return {
      ...finding,
      problem: `answers, but does not report its view of the cluster: ${reason}`,
      advice: 'It is waiting for a hanging peer, or its response is very large: try again with a longer --timeout.',
    };
  }
  if (member.problem instanceof NotPermitted) {
    return {
      ...finding,
      problem: `answers, but refuses access: ${reason}`,
      advice: member.problem.hint ?? loginAdvice,
    };
  }
  if (answering(nodes).length === 0) {
    return {
      ...finding,
      problem: `does not answer: ${reason}`,
      advice: lines(
        `Check whether it is running: ${commandToType('doctor', [member.name])}`,
        member.problem?.hint,
        nodes.length > 1 && nodes.every(isRefused) && !containerOfNode(member.name) && stoppedClusterAdvice(),
      ),
    };
  }
  return runningButUnreachable(member, nodes, reason);
}

const isRefused = ({ problem }: NodeAnswers): boolean => problem instanceof ApiUnavailable && problem.why === 'refused';

/** A stopped cluster cannot say which run stopped it. start-cluster reads that on the machines. */
const stoppedClusterAdvice = (): string => `If all nodes are stopped, start them: ${commandToType('start-cluster')}`;

const loginAdvice = 'Its users differ from those of the other nodes: check that it is in the same cluster.';

function runningButUnreachable(
  { name, problem }: NodeAnswers,
  nodes: readonly NodeAnswers[],
  reason: string,
): HealthFinding {
  const finding = { check: 'reach', level: 'critical', node: name } as const;
  const protocols = protocolsOf(name, nodes);
  const listens = protocols.some((protocol) => /^https?$/.test(protocol));
  const plugins = rowOf(name, nodes)?.enabled_plugins;
  // Disabling the management plugin also disables its agent. Peers then know the node's listeners, but not its plugins.
  const isOff = plugins === undefined ? protocols.length > 0 && !listens : !plugins.includes('rabbitmq_management');
  if (isOff) {
    return {
      ...finding,
      level: 'warning',
      problem: 'cannot be queried directly: the management plugin is not enabled there',
      advice: commandToType('plugins enable', ['rabbitmq_management'], { node: name }),
    };
  }
  const isShut = problem instanceof ApiUnavailable && problem.why === 'refused' && listens;
  const advice = isShut
    ? `Its peers report the listener. Either a firewall on its machine blocks the port, or its listeners are suspended: ${commandToType('resume_listeners', [], { node: name })}`
    : (problem?.hint ?? `Check its log: ${commandToType('log_tail', [], { node: name })}`);
  return { ...finding, problem: `is running according to its peers, but does not answer: ${reason}`, advice };
}

/** Returns the protocols of a node's listeners as its peers report them, including suspended listeners. */
const protocolsOf = (name: string, nodes: readonly NodeAnswers[]): readonly string[] =>
  answering(nodes).flatMap(({ overview }) =>
    (overview.listeners ?? []).flatMap(({ node, protocol }) => (node === name && protocol ? [protocol] : [])),
  );

type FailedAnswer = Pick<NodeAnswers, 'problem' | 'answersWhoami'>;

/** True if the port accepts connections but even `whoami` times out: the broker is frozen or starved of CPU. */
export const hangs = ({ problem, answersWhoami }: FailedAnswer): boolean =>
  !answersWhoami && problem instanceof TimedOut && !(problem instanceof NoConnectionInTime);

/** True if the node answers `whoami` but cluster-wide requests time out: a peer is blocking them. */
const waitsForPeer = ({ problem, answersWhoami }: FailedAnswer): boolean =>
  answersWhoami && problem instanceof TimedOut;

/** The pid file is named after the node, so other brokers on the machine are unaffected. `beam` guards against a reused pid. */
const killArgv = (node: string) => [
  'pkill',
  '--signal=KILL',
  '--pidfile',
  `/var/lib/rabbitmq/mnesia/${node}.pid`,
  'beam',
];

/** Advice for a hanging broker. The other nodes answer again once they consider it down. */
export const hangingAdvice = (node: string): string =>
  lines(
    `Check whether the machine is busy: ${commandOnMachine(node, containerOfNode(node) ? ['top', '-b', '-n', '1'] : ['top'])}`,
    `If the broker itself hangs, kill it: ${commandOnMachine(node, killArgv(node))}`,
    startAdvice(node, 'Then start it'),
    'The other nodes answer again once they consider it down (net_ticktime, about a minute).',
  );
