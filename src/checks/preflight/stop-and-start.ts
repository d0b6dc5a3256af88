import { tagHint } from '../../api/errors.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { isDown } from '../../machines/broker/broker-service.ts';
import { commandToType } from '../../text/advice.ts';
import { queueSubjects } from '../finding.ts';
import { compareViews } from '../nodes/membership.ts';
import { joinQueues } from '../queue-list.ts';
import type { StartingNode, StartOrder } from '../survey/start-order.ts';
import { knowsPartitions, type MemberSurvey, type Survey } from '../survey/survey.ts';
import { backlogOf } from './backlog.ts';
import { bootRefusals } from './boot-refusals.ts';
import { deadLetters } from './dead-letters.ts';
import { metadataFiles } from './metadata-files.ts';
import { brokerFindings, inContainers } from './reach.ts';
import {
  blocker,
  type Check,
  errorBlocker,
  missingDataBlockers,
  type RunFinding,
  toVerdicts,
  type Verdict,
  warning,
} from './verdict.ts';

const downBefore = ({ probe }: MemberSurvey): boolean => probe !== undefined && isDown(probe);

/** True if the node is down or stopping, and so no longer answers. */
const isDownOrStopping = (member: MemberSurvey): boolean =>
  downBefore(member) || member.probe?.service === 'deactivating';

/** Checks root access to every machine and HTTP access to every running node. */
const stoppingReach: Check = (survey, options) => {
  const found = survey.members.flatMap((member) => [...machine(member, options), ...http(member)]);
  const running = survey.members.some((member) => !isDownOrStopping(member));
  const rights = running ? survey.problems.filter(({ what }) => what === 'user') : [];
  return toVerdicts(
    'reach',
    [...found, ...rights.map(({ error }) => errorBlocker(error)), ...tags(survey)],
    reachedText(survey.members),
  );
};

const reachedText = (nodes: readonly Pick<MemberSurvey, 'member'>[]): string =>
  inContainers(nodes) ? 'every container is reachable' : 'every machine is reachable over SSH, with root access';

function machine({ name, member, problems, probe }: MemberSurvey, options: RunOptions): readonly RunFinding[] {
  const found = problems
    .filter(({ what }) => what === 'ssh' || what === 'sudo')
    .map(({ error }) => ({ ...errorBlocker(error), node: name }));
  if (found.length > 0) return found;
  const { host } = member.node;
  return brokerFindings({ name, machine: host.name, container: host.container, probe, action: 'stop' }, options);
}

const http = (member: MemberSurvey): readonly RunFinding[] =>
  isDownOrStopping(member)
    ? []
    : member.problems
        .filter(({ what }) => what === 'http')
        .map(({ error }) => ({ ...errorBlocker(error, 'it runs, but '), node: member.name }));

function tags({ user }: Survey): readonly RunFinding[] {
  if (user === undefined || user.tags.includes('administrator')) return [];
  return [blocker(`${user.name} may not take the lock`, '\n', tagHint('administrator', user.name))];
}

/** Checks that all running nodes see each other: in a partition, each side would have its own last stopped node. */
const together: Check = ({ members }) => {
  const running = members.filter((member) => !isDownOrStopping(member));
  const found = compareViews(
    running,
    members.map(({ name }) => name),
  ).flatMap((disagreement): readonly RunFinding[] => {
    if (disagreement.kind === 'down') return [];
    const { node } = disagreement;
    if (disagreement.kind !== 'apart')
      return [{ ...blocker(`counts ${disagreement.counts.join(', ')} as members`), node }];
    const advice =
      'End the partition first. After a stop, the partition that starts first would overwrite the data of the other';
    return [{ ...blocker(`does not see ${disagreement.from}: the cluster is partitioned`, '. ', advice), node }];
  });
  const down = members
    .filter(downBefore)
    .map(({ name }) => ({ ...warning('is down already, and is started last'), node: name }));
  return toVerdicts(
    'together',
    [...found, ...down],
    `${members.length} nodes run, none partitioned`,
    running.every(knowsPartitions),
  );
};

/** Warns about queues that do not survive a cluster stop. */
export const lasting: Check = (survey) => {
  const queues = survey.queues ?? [];
  const lost = queues.filter(({ durable, exclusive }) => durable !== true && exclusive !== true);
  const problem = `non-durable queues and their messages are lost when the cluster stops: ${joinQueues(lost)}`;
  const found = lost.length === 0 ? [] : [{ ...warning(problem), objects: queueSubjects(lost) }];
  return toVerdicts(
    'lasting',
    [
      ...found,
      ...missingDataBlockers(survey, 'queues').map((finding): RunFinding => ({ ...finding, level: 'warning' })),
    ],
    'every queue survives a stop',
  );
};

export const stopChecks: Readonly<Record<string, Check>> = {
  reach: stoppingReach,
  together,
  lasting,
  backlog: backlogOf(),
  'dead-letters': deadLetters,
  'boot-refusals': bootRefusals,
  'metadata-files': metadataFiles,
};

/** Checks for nodes about to be started, based only on their machines. */
export const startChecks = (
  nodes: readonly StartingNode[],
  order: StartOrder,
  memberWarnings: readonly Verdict[],
): Readonly<Record<string, Check>> => ({
  reach: (_, options) =>
    toVerdicts(
      'reach',
      nodes.flatMap((node) => startingReach(node, options)),
      reachedText(nodes),
    ),
  'last-down': () => toVerdicts('last-down', [...lastDown(nodes, order), ...copyAges(nodes, order)], orderText(order)),
  members: () => toVerdicts('members', memberWarnings, 'the members are known'),
  'stop-cluster': () => toVerdicts('stop-cluster', unfinished(nodes, order), 'no stop-cluster run is unfinished'),
});

/** With the operator's override, unreachable nodes are skipped and the others are started. */
function startingReach({ name, member, problem, probe }: StartingNode, options: RunOptions): readonly RunFinding[] {
  if (problem !== undefined) return [{ ...errorBlocker(problem), node: name, override: 'unreached-node' }];
  const { host } = member.node;
  return brokerFindings({ name, machine: host.name, container: host.container, probe, action: 'start' }, options);
}

/** No node can boot until one of the nodes that stopped last has booted. */
function lastDown(nodes: readonly StartingNode[], { khepri, last }: StartOrder): readonly RunFinding[] {
  const silent = nodes.filter(({ machine }) => machine === undefined).map(({ name }) => name);
  const others = nodes.map(({ name }) => name);
  if (khepri) {
    if (silent.length * 2 < nodes.length) return [];
    const problem = `${silent.join(', ')} ${silent.length === 1 ? 'is' : 'are'} unreachable, and the other nodes are not a majority: with Khepri, none of them can boot`;
    return [blocker(problem)];
  }
  if (nodes.some(({ runs }) => runs)) return [];
  if (silent.length > 0 && !last.some((name) => !silent.includes(name))) {
    const problem = `the node that stopped last may be ${silent.join(' or ')}, which is unreachable: the other nodes cannot boot without it`;
    return [blocker(problem, '. ', `Bring its machine back. ${forceBootWarning(silent)}`)];
  }
  if (last.length < 2) return [];
  const problem = `${last.join(' and ')} each stopped last: the cluster was partitioned. Data written on only one side is lost when both start again`;
  return [warning(problem, '. ', forceBootWarning(others))];
}

/** Warns if restored copies cannot start from the newest to the oldest. */
function copyAges(nodes: readonly StartingNode[], order: StartOrder): readonly RunFinding[] {
  const { restored, khepri } = order;
  const waiting = nodes.flatMap(({ machine }) => (machine?.copy?.isUnchanged ? [machine.copy.writtenAt] : []));
  if (nodes.length === 1 || waiting.length === 0) return [];
  if (lastDown(nodes, order).some(({ level }) => level === 'blocker')) return [];
  const silent = nodes.filter(({ machine }) => machine === undefined).map(({ name }) => name);
  if (silent.length > 0 && (khepri || restored !== undefined)) {
    const problem = `the newest restored copy may be on an unreachable node: ${silent.join(', ')}`;
    return [warning(problem, '. ', 'If the other nodes start without that node, replace it instead of starting it')];
  }
  const isInOrder = ({ name, machine }: StartingNode) =>
    machine?.copy !== undefined &&
    (machine.copy.isUnchanged || name === restored?.forced || machine.copy.writtenAt >= Math.max(...waiting));
  if (restored !== undefined && nodes.every(isInOrder)) return [];
  const problem =
    'a node was not restored or was started since, so the newest copy cannot start first, and replicas may crash or diverge';
  return [warning(problem, '. ', 'To be safe, stop all nodes and restore the data again')];
}

function orderText({ khepri, together, last, source, restored }: StartOrder): string {
  if (restored !== undefined) return 'the data was restored: newer copies start before older ones';
  if (khepri) return 'metadata is in Khepri: the nodes start in parallel, because each waits for a majority';
  if (together)
    return 'no node stopped last, as after a power cut: the nodes start in parallel, because each waits for the others';
  const sourceText = {
    data: 'according to the data directories',
    record: 'according to the record of stop-cluster',
    unknown: 'presumably: the order was not recorded',
  }[source];
  return last.length === 0
    ? 'some nodes are running: the others can rejoin them'
    : `${last.join(', ')} stopped last and is started first, ${sourceText}`;
}

/** Warns that the cluster may have more nodes than the run knows. They keep their state, and the others may wait for them. */
export const unknownMembersWarning = (action: 'started' | 'stopped'): Verdict => ({
  check: 'members',
  ...warning(
    `the member list is unknown, so only the named nodes are ${action}`,
    '. ',
    'If there are more, list them all in the config file',
  ),
});

function unfinished(nodes: readonly StartingNode[], { record }: StartOrder): readonly RunFinding[] {
  if (record === undefined || record.done) return [];
  if (record.upgrade !== undefined) {
    // A machine that was unreachable when the run ended still has the record.
    if (nodes.some(({ machine }) => machine !== undefined && machine.record?.run !== record.run)) return [];
    const problem = `run ${record.run} of rolling-upgrade --all-at-once, by ${record.by}, stopped the cluster, and the nodes may have different versions`;
    return [blocker(problem, '. ', `Resume or abort that run: ${commandToType('rolling-upgrade', ['status'])}`)];
  }
  const problem = `run ${record.run} of stop-cluster, by ${record.by}, started ${record.begun}, has not finished`;
  return [warning(problem, ': ', 'make sure that it is no longer running')];
}

/** The warning against force_boot, shown wherever a user might consider it. */
export const forceBootWarning = (others: readonly string[]): string =>
  `Do not use force_boot: a forced node does not wait for ${others.join(' and ') || 'the other nodes'}, so any newer data there is lost. It is only for nodes whose peers are permanently gone`;
