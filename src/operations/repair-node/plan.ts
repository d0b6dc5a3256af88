import { posix } from 'node:path';
import { listNodes } from '../../api/nodes.ts';
import { joinNames, queueSubjects } from '../../checks/finding.ts';
import { isStreamCoordinator, listRepairable } from '../../checks/inventory/ask-node.ts';
import { membership } from '../../checks/preflight/cluster-health.ts';
import { joiningNodeChecks } from '../../checks/preflight/joining-node.ts';
import { leavingNodeChecks } from '../../checks/preflight/leaving-node.ts';
import { brokerFindings, reach } from '../../checks/preflight/reach.ts';
import {
  type Check,
  missingDataBlockers,
  type RunFinding,
  toVerdicts,
  uncheckedBlocker,
} from '../../checks/preflight/verdict.ts';
import { type LeavingNode, surveyJoiningNodes, surveyLeavingNode } from '../../checks/survey/joining-and-leaving.ts';
import {
  copiesIn,
  isOnlyOn,
  isReplicated,
  listLiveCopiesOn,
  type QueueCopies,
  queueTitle,
} from '../../checks/survey/queue-copies.ts';
import type { Survey } from '../../checks/survey/survey.ts';
import { takeSurvey } from '../../checks/survey/take-survey.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import { withOwnExport } from '../../cluster/export-fallback.ts';
import { runParameters } from '../../cluster/stored-runs/lock-record.ts';
import type { Member, RunNodes } from '../../cluster/stored-runs/member.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { compareDefinitions, objectText } from '../../definitions/differences.ts';
import { fetchDefinitions } from '../../definitions/read-definitions.ts';
import { Defect } from '../../errors.ts';
import { isDown } from '../../machines/broker/broker-service.ts';
import type { Repair } from '../../run-options/nodes.ts';
import type { PlanResult } from '../../runs/engine/procedure.ts';
import { withoutNodes } from '../../runs/membership/agreement.ts';
import { preflight } from '../../runs/planning/preflight.ts';
import { readBaseline, withBaseline } from '../../runs/planning/with-baseline.ts';
import { type NodePlan, type Plan, withoutPackages } from '../../runs/records/plan.ts';
import { commandOnMachine, commandToType, lines } from '../../text/advice.ts';
import { objectKey } from '../../text/object-key.ts';
import { megabytes } from '../../text/quantities.ts';
import { quoteWord } from '../../text/quote.ts';
import { withoutLostQueues } from '../remove-node/procedure.ts';
import { brokenNodeBacklog } from './backlog.ts';
import { cookieOfContainer, fitToContainer } from './in-container.ts';
import {
  asideText,
  type DataContents,
  hasOwnHistory,
  queuesNotAmong,
  queuesOnlyInData,
  readDataContents,
  withoutStreamsOf,
} from './node-data.ts';
import type { RepairPlan } from './options.ts';
import { isLeftOver, rebuildBlockers, replicaKey } from './rebuild-replicas.ts';

type Checks = Readonly<Record<string, Check>>;

/** Plans the remedy in `options.repair`, and checks what it would lose. Without a remedy, there is nothing to do. */
export async function planRepair(
  cluster: Cluster,
  runNodes: RunNodes,
  options: RunOptions,
): Promise<PlanResult<RepairPlan>> {
  const { members, outsiders } = runNodes;
  const [member] = outsiders;
  if (member === undefined) throw new Defect('repair-node has no node');
  const node = nodePlan(member.name, options.repair === undefined);
  const bare: Plan = { cluster: cluster.name, options, nodes: [node], members: members.map(({ name }) => name) };
  if (options.repair === undefined) return { plan: bare, verdicts: [] };
  const evidence = [`${member.name} ${options.repair.message}.`, ...options.repair.evidence.map((line) => `  ${line}`)];
  const repair = await fitToContainer(member, options.repair);
  if (typeof repair === 'function')
    return { plan: { ...bare, details: evidence }, verdicts: await preflight(noSurvey, options, { broker: repair }) };
  const plan: RepairPlan = { ...bare, options: { ...options, repair } };
  if (repair.remedy === 'start') {
    const verdicts = await preflight(noSurvey, options, { broker: canBeManaged(member) });
    return { plan: { ...plan, details: evidence }, verdicts };
  }
  if (repair.remedy === 'rebuild-all' || repair.remedy === 'rebuild-dead')
    return planRebuild(cluster, member, members, { ...plan, details: evidence });
  const [survey, data, baseline] = await Promise.all([
    takeSurvey(cluster, members, options),
    readDataContents(member),
    readBaseline(cluster, members),
  ]);
  const freeLimit = Math.max(0, ...survey.members.map(({ disk }) => disk?.freeLimit ?? 0));
  const leaving = repair.remedy === 'rejoin' ? await surveyLeavingNode(member, survey.members) : undefined;
  const isMoved = leaving !== undefined && !repair.inPlace;
  const verdicts = await preflight(survey, options, {
    reach,
    // The other members must be sound. What they say about this node is the incident.
    membership: async () =>
      (await membership(withoutNodes(survey, [member.name]), options)).filter(({ node }) => node !== member.name),
    ...(!repair.inPlace && { broker: canBeManaged(member) }),
    'data-directory': () =>
      toVerdicts(
        'data-directory',
        isMoved ? rejoinObstacles(data, member.name, leaving.listed) : obstacles(data, freeLimit),
        'the data can be set aside',
      ),
    ...(leaving === undefined
      ? { changes: changesOf(member, cluster, data) }
      : { ...(await rejoinChecks(leaving, members, data, repair)), backlog: brokenNodeBacklog(member) }),
  });
  const replicas =
    leaving && replicasToRestore(copiesIn(survey.queues ?? []), member.name, plan.members, leaving.listed);
  const details = [
    ...evidence,
    `Its data in ${data.directory} is ${isMoved ? 'moved' : 'copied'} to ${asideText(data.directory)}.`,
    ...(replicas === undefined ? [] : [`Quorum queues and streams that get a replica on it: ${replicas.length}.`]),
  ];
  const planned = { verdicts, plan: { ...plan, details, ...(replicas && { replicas: replicas.map(objectKey) }) } };
  return withBaseline(planned, baseline, (all) => withoutLostQueues(all, leaving ? [leaving] : []));
}

export const noSurvey: Survey = { members: [], flags: undefined, queues: undefined, user: undefined, problems: [] };

export const nodePlan = (name: string, isDone: boolean): NodePlan =>
  withoutPackages(name, isDone ? 'done' : 'to-do', '', null);

/** Other members may be down, as with two damaged nodes of five: only the majority of each queue counts. */
async function planRebuild(
  cluster: Cluster,
  member: Member,
  members: readonly Member[],
  plan: RepairPlan,
): Promise<PlanResult<RepairPlan>> {
  const { options } = plan;
  const isAll = options.repair?.remedy === 'rebuild-all';
  const down = (await listNodes(cluster.api, ['name', 'running'])).flatMap(({ name = '', running }) =>
    running ? [] : name,
  );
  const peers = members.filter(({ name }) => !down.includes(name));
  const [survey, data, baseline, copies, differences] = await Promise.all([
    takeSurvey(cluster, peers, options),
    readDataContents(member),
    peers.length === members.length ? readBaseline(cluster, members) : undefined,
    listLiveCopiesOn(member.name, peers[0] ?? member),
    isAll ? [] : listRepairable(member.node),
  ]);
  const leftOver = differences.filter(isLeftOver);
  const dead = differences.filter((one) => !isLeftOver(one));
  const coordinator = dead.filter(isStreamCoordinator);
  const deadKeys = new Set(dead.map(objectKey));
  const queues = copies.filter((queue) => queue.type === 'quorum' && (isAll || deadKeys.has(objectKey(queue))));
  const verdicts = await preflight(survey, options, {
    reach,
    membership: async () =>
      (await membership(withoutNodes(survey, [member.name, ...down]), options)).filter(
        ({ node }) => node !== member.name,
      ),
    ...(isAll && { broker: canBeManaged(member), backlog: brokenNodeBacklog(member) }),
    ...((isAll || queues.length + leftOver.length > 0) && {
      'data-directory': () => toVerdicts('data-directory', obstacles(data), 'the data can be set aside'),
    }),
    majority: () =>
      toVerdicts(
        'majority',
        [
          ...rebuildBlockers(queues, member.name, isAll),
          ...(!isAll && differences.length === 0 ? [unsteady(member.name)] : []),
          ...(members.length === 0 && leftOver.length > 0 ? [withoutPeer(member.name)] : []),
        ],
        'every queue has a majority without this node',
      ),
  });
  const details = [
    ...(plan.details ?? []),
    `Quorum queues that get a new replica on it: ${queues.length}.`,
    ...(coordinator.length > 0 ? ['The stream coordinator gets a new replica on it.'] : []),
    ...(leftOver.length > 0 ? [`Replicas of deleted queues that are removed: ${leftOver.length}.`] : []),
    ...(queues.length + leftOver.length > 0 || isAll ? [`The old files go to ${asideText(data.directory)}.`] : []),
  ];
  const replicas = [...queues.map(objectKey), ...[...coordinator, ...leftOver].map(replicaKey)];
  return withBaseline({ verdicts, plan: { ...plan, details, replicas } }, baseline);
}

/** A run without replicas to replace would report a repair that it has not made. */
const unsteady = (node: string): RunFinding => ({
  level: 'blocker',
  node,
  problem: 'had faulty replicas a moment ago, but a second look found none to replace',
  advice: `They have caught up, or their leader crashes again and again. To see which: ${commandToType('doctor')}`,
});

const withoutPeer = (node: string): RunFinding => ({
  level: 'blocker',
  node,
  problem: 'is the only member, and repair-node keeps its lock on another one',
  advice: `A restart also ends the replicas of deleted queues: ${commandToType('restart-node', [node])}`,
});

/**
 * Selects the queues that had a replica on the node. The cluster does not record that for a forgotten node, but it has
 * left these queues with an even number of replicas, or with one on each remaining member.
 */
export function replicasToRestore(
  queues: readonly QueueCopies[],
  node: string,
  peers: readonly string[],
  isListed: boolean,
): readonly QueueCopies[] {
  const hasLostOne = ({ members }: QueueCopies) => members.length % 2 === 0 || members.length === peers.length;
  return queues.filter(
    (queue) =>
      isReplicated(queue) &&
      !isOnlyOn(queue, node) &&
      (queue.members.includes(node) || (!isListed && hasLostOne(queue))),
  );
}

export const canBeManaged =
  ({ name, node, service }: Member): Check =>
  async (_, options) => {
    const broker = { name, machine: node.host.name, probe: await service.probe() };
    const advice = 'repair-node needs a broker that it can stop and start itself.';
    return toVerdicts('broker', brokerFindings(broker, options, advice), 'its broker can be stopped and started');
  };

/** For a copy, `limit` bytes must stay free. A move needs no space, but all data in one directory. */
export function obstacles(data: DataContents, limit?: number): readonly RunFinding[] {
  const hasSpace = limit === undefined || data.size + limit < data.free;
  const space = `a copy needs ${megabytes(data.size)}, ${megabytes(data.free, Math.floor)} are free, and ${megabytes(limit ?? 0)} must stay free`;
  const moved = limit === undefined ? data.moved.map((directory) => `a part of the data is in ${directory}`) : [];
  return [...data.obstacles, ...moved, ...(hasSpace ? [] : [space])].map((reason) => ({
    level: 'blocker',
    problem: `${data.directory} cannot be set aside: ${reason}`,
  }));
}

/** A rejoin cannot move parts that are outside the data directory, so it names the steps by hand. */
export function rejoinObstacles(data: DataContents, node: string, isListed: boolean): readonly RunFinding[] {
  if (data.moved.length === 0 || data.obstacles.length > 0) return obstacles(data);
  // The log comes first, and the data directory last, because one part may be inside another.
  const entries = data.movedEntries.toSorted((a, b) => Number(b.endsWith('.wal')) - Number(a.endsWith('.wal')));
  const beside = (path: string) => `"$(mktemp -d ${quoteWord(`${posix.dirname(path)}/rabbitctl-repair-XXXXXX`)})"`;
  const own = quoteWord(data.directory);
  const moves = [
    ...entries.map((pattern) => `mv ${pattern} ${beside(pattern)}`),
    `mv ${own} ${own}-feature_flags ${beside(data.directory)}`,
  ];
  const problem = `${data.directory} cannot be set aside: a part of the data is in ${data.moved.join(' and ')}`;
  const advice = lines(
    'To join it by hand, without the messages that only this node has, stop its broker.',
    isListed && `Remove it from the members: ${commandToType('remove-node', [node])}`,
    `Move its data aside, ${commandOnMachine(node, ['sh', '-ec', moves.join('; ')])}`,
    `Start its broker, then run: ${commandToType('add-node', [node], { 'with-replicas': true, 'sync-cookie': true })}`,
  );
  return [{ level: 'blocker', problem, advice }];
}

/** Always a blocker: transient and mirrored queues have no record of what they got during the partition. */
const changesOf =
  (member: Member, cluster: Cluster, data: DataContents): Check =>
  async ({ queues = [] }) => {
    const { name } = member;
    // Clients may have declared the same queue on both sides. The definitions then agree, and its messages are lost.
    const kept = copiesIn(queues).filter(({ members }) => members.includes(name));
    const lost = queuesNotAmong(data.queues, kept);
    const problem = [
      'the restart replaces its database with that of the other side',
      ...(isDown(await member.service.probe())
        ? ['Its definitions cannot be compared, because it is stopped.']
        : await definitionChanges(member, cluster)),
      ...(lost.length === 0 ? [] : [`The messages that it stores for these queues are lost: ${joinNames(lost)}`]),
      'Also lost: its transient queues and messages, and the messages that mirrored queues received in its partition.',
    ].join('\n');
    const named = lost.length > 0 && { objects: storedQueues(lost) };
    return [{ check: 'changes', level: 'blocker', node: name, problem, ...named, override: 'lost-changes' }];
  };

/** Some queues on disk are known only by a folder's name, so their titles serve as names. */
const storedQueues = (titles: readonly string[]) => titles.map((name) => ({ kind: 'queue', name }) as const);

async function definitionChanges({ name, node }: Member, cluster: Cluster): Promise<readonly string[]> {
  const options = { without: runParameters };
  const notes: string[] = [];
  const [kept, lost] = await Promise.all([
    fetchDefinitions(cluster.api, cluster.name, {}, options),
    fetchDefinitions(
      withOwnExport(node, (line) => notes.push(line)),
      name,
      {},
      options,
    ),
  ]);
  const differences = [...compareDefinitions(kept, lost)];
  if (differences.length === 0) return [...notes, 'Both sides have the same definitions.'];
  const line = (change: string, title: string) => {
    const names = differences.filter((one) => one.change === change).map(({ object }) => objectText(object));
    return names.length === 0 ? [] : [`${title}: ${joinNames(names)}`];
  };
  return [
    ...notes,
    ...line('added', 'Only in its partition, and will be lost'),
    ...line('changed', 'Different in its partition, and will be overwritten'),
    ...line('removed', 'Missing in its partition, and will be added'),
  ];
}

async function rejoinChecks(
  leaving: LeavingNode,
  members: readonly Member[],
  data: DataContents,
  { cause, inPlace }: Repair,
): Promise<Checks> {
  const { member } = leaving;
  const joining = await surveyJoiningNodes([member], members);
  // A broker that is down or boots has no version and no open port to check.
  const usable = joining[0]?.runs === true ? ['cookie', 'network', 'newcomer-version'] : ['cookie'];
  const only = (checks: Checks, names: readonly string[]) =>
    Object.fromEntries(Object.entries(checks).filter(([name]) => names.includes(name)));
  return {
    ...only(joiningNodeChecks(joining), usable),
    ...(inPlace && joining[0] && { cookie: cookieOfContainer(joining[0]) }),
    ...only(leavingNodeChecks(leaving), ['majority']),
    'only-copy': () => toVerdicts('only-copy', soleCopies(leaving), 'the cluster has no queue only on this node'),
    // The plan takes from this list the replicas that the node gets back.
    replicas: (survey) => toVerdicts('replicas', missingDataBlockers(survey, 'queues'), ''),
    'own-queues': async ({ queues = [] }) => {
      const own = cause === 'empty' && members[0] ? await withoutStreamsOf(members[0], data.queues) : data.queues;
      const names = queuesOnlyInData(own, hasOwnHistory(cause) ? [] : copiesIn(queues), member.name);
      const problem =
        cause === 'given-up'
          ? `its copies of these queues may hold confirmed messages that the survivor never had, and the cluster will not get them: ${joinNames(names)}`
          : `its data has queues that the cluster will not get, with any messages in them: ${joinNames(names)}`;
      const objects = storedQueues(names);
      const found: RunFinding = { level: 'blocker', node: member.name, problem, objects, override: 'data-loss' };
      return toVerdicts(
        'own-queues',
        names.length === 0 ? [] : [found],
        'the cluster has a replicated queue for each queue name in its data',
      );
    },
  };
}

function soleCopies({ member: { name }, copies, copiesProblem }: LeavingNode): readonly RunFinding[] {
  if (copies === undefined) {
    return [
      copiesProblem ? uncheckedBlocker(copiesProblem) : { level: 'blocker', problem: 'no member lists the queues' },
    ];
  }
  const only = copies.filter((queue) => isOnlyOn(queue, name));
  const titles = only.map((queue) => `${queueTitle(queue)} (${queue.type})`);
  if (only.length === 0) return [];
  const problem = `these queues of the cluster exist only on this node, and would be deleted with their bindings: ${joinNames(titles)}\nOnly the node's old disk can have their messages.`;
  return [{ level: 'blocker', node: name, problem, objects: queueSubjects(only), override: 'queue-loss' }];
}
