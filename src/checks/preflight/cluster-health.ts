import type { Queue } from '../../api/queues.ts';
import { defaultTimeouts } from '../../cluster/stored-runs/state-name.ts';
import { asUnknown } from '../../errors.ts';
import { messagesText } from '../../queues/message-counts.ts';
import { commandToType, lines } from '../../text/advice.ts';
import { hasKhepri } from '../../versions/khepri.ts';
import type { NamedNode } from '../facts/node-queries.ts';
import { viewFrom } from '../facts/views.ts';
import { type HealthFinding, joinNames, joinTexts, queueName, queueSubjects } from '../finding.ts';
import { checkDeadReplicas, takeInventory, withDeadReplicas } from '../inventory/inventory.ts';
import { memberMissing } from '../inventory/texts.ts';
import { compareClusterIds } from '../nodes/cluster-id.ts';
import { goneForGoodAdvice, hasLostMajority, lostMajorityMessage } from '../nodes/lost-majority.ts';
import { checkMaintenance, compareViews, type Disagreement, disagreementFinding } from '../nodes/membership.ts';
import { alarmFinding, clusterAlarms } from '../nodes/resources.ts';
import { checkVhosts } from '../nodes/vhosts.ts';
import { isLeaderless, leaderlessFinding, withoutElectedLeader } from '../queue-health/leaders.ts';
import { addMirrorsAdvice, mirrorCritical, syncCommands, syncsAutomatically } from '../queue-health/mirrors.ts';
import {
  type CriticalQueue,
  checkMetadataStore,
  checkQuorum,
  initialSyncPending,
  metadataGroupProblem,
  metadataStoreFinding,
} from '../queue-health/quorum.ts';
import { replicaAdvice } from '../queue-health/replica-commands.ts';
import { joinQueues } from '../queue-list.ts';
import { isUnreplicated } from '../survey/exposed-consumers.ts';
import { askForPlan } from '../survey/plan-questions.ts';
import { copiesIn, type MembershipChange, majorityOf, queuesWithoutSpare, queueTitle } from '../survey/queue-copies.ts';
import { knowsPartitions, type MemberSurvey, needsMajority, pendingMembers, type Survey } from '../survey/survey.ts';
import {
  answeringMembers,
  asBlocker,
  blocker,
  type Check,
  eachMember,
  type MemberFindings,
  membersWith,
  missingDataBlockers,
  notChecked,
  type RunFinding,
  toVerdicts,
  warning,
} from './verdict.ts';

/** Checks that every node reports the same members, all running, none partitioned or drained. */
export const membership: Check = async (survey) => {
  const { members } = survey;
  const names = members.map(({ name }) => name);
  const drained = await drainedOf(members);
  const disagreements = await describeDisagreements(compareViews(members, names), survey);
  const found = [...disagreements, ...drained.found];
  const seenAll = drained.all && members.every(knowsPartitions);
  return toVerdicts(
    'membership',
    found,
    `${names.length} members, all running, none partitioned, none drained`,
    seenAll,
  );
};

/** Without a majority, no member can be removed, so the usual advice for a node that is down would go in a circle. */
async function describeDisagreements(found: readonly Disagreement[], survey: Survey): Promise<readonly RunFinding[]> {
  const usual = found.map(
    (one) => (one.kind === 'down' && mayBeCutOff(one.node, survey)) || asBlocker(disagreementFinding(one)),
  );
  const [via] = answeringMembers(survey.members);
  if (via === undefined || found.length === 0 || found.some(({ kind }) => kind !== 'down')) return usual;
  // The survey may omit a joining or leaving node.
  const views = await viewFrom(via.member).catch(asUnknown);
  if (views === undefined) return usual;
  const members = views.map(({ name }) => name).toSorted();
  const running = views.filter((view) => view.running).map(({ name }) => name);
  if (!hasLostMajority(running, members, needsMajority(survey))) return usual;
  return [
    ...found.map(
      ({ node }) =>
        mayBeCutOff(node, survey) ?? {
          ...blocker('is down', '\n', `Start it: ${commandToType('start-node', [node])}`),
          node,
        },
    ),
    blocker(lostMajorityMessage(running, members), '\n', goneForGoodAdvice(running, members)),
  ];
}

/** A node that is cut off may fail to answer over HTTP too. Only its machine then shows that it runs. */
function mayBeCutOff(node: string, { members }: Survey): RunFinding | undefined {
  if (members.find(({ name }) => name === node)?.probe?.service !== 'active') return undefined;
  const advice = lines(
    `To find out which: ${commandToType('doctor', [node])}`,
    `If only RabbitMQ was stopped there, as by stop_app: ${commandToType('start-node', [node])}`,
  );
  return { ...blocker('is down or cut off from the other members: its process still runs', '\n', advice), node };
}

/** Asks only one node: all nodes share the maintenance status. */
async function drainedOf(members: readonly MemberSurvey[]): Promise<MemberFindings> {
  const healthiestFirst = members.toSorted((one, other) => one.problems.length - other.problems.length);
  const via = healthiestFirst.find(({ view }) => view !== undefined);
  return eachMember(via === undefined ? [] : [via], async ({ member, view = [] }) =>
    (await checkMaintenance(member, view)).map(asBlocker),
  );
}

/** No resource alarm anywhere. */
export const alarms: Check = async ({ members }) => {
  const [via] = answeringMembers(members);
  if (via === undefined) return [];
  const raised = await clusterAlarms(via.member);
  // An alarm blocks the whole cluster, so the verdict belongs to no node.
  const found = raised
    .map(alarmFinding)
    .map(({ node, ...alarm }) => transientBlocker({ ...alarm, problem: `${node} ${alarm.problem}` }));
  return toVerdicts('alarms', found, 'no alarm');
};

/** Every virtual host is up on every node. */
export const vhosts: Check = async ({ members }) => {
  const { found, all } = await eachMember(members, async ({ member }) =>
    (await checkVhosts(member)).map(transientBlocker),
  );
  return toVerdicts('vhosts', found, 'every virtual host is up', all);
};

/** Every queue and stream has a leader. */
export const leaders: Check = async (survey) => {
  const [via] = answeringMembers(survey.members);
  const unelected = (via && (await withoutElectedLeader(via.member))) ?? [];
  const leaderless = (survey.queues ?? []).filter((queue) => isLeaderless(queue) || lacksMajority(queue));
  const without = [...leaderless, ...unelected];
  const found =
    without.length === 0 ? missingDataBlockers(survey, 'queues') : [transientBlocker(leaderlessFinding(without))];
  return toVerdicts('leaders', found, 'every queue has a leader');
};

/** Before 3.13, a queue without statistics has the state `live`, even in a minority. */
const lacksMajority = ({ type, state, members, online }: Queue): boolean =>
  type === 'quorum' &&
  state === 'live' &&
  Array.isArray(members) &&
  Array.isArray(online) &&
  online.length < majorityOf(members.length);

/** From 3.13: new replicas have finished their initial sync. */
export const initialSync: Check = async (survey) => {
  const members = membersWith('initial_sync_check', survey.members);
  if (members.length === 0) return [];
  const { found, all } = await eachMember(members, async (surveyed) => {
    const { member, name } = surveyed;
    if ((await askForPlan(surveyed).catch(asUnknown))?.isSynchronised || !(await initialSyncPending(member))) return [];
    // The node's check also fails for a dead replica, which no waiting brings back.
    const dead = (await checkDeadReplicas(member).catch(asUnknown)) ?? [];
    if (dead.some(({ check }) => check === 'quorum')) return dead.map(asBlocker);
    const waiting = blocker('new replicas of quorum queues are still synchronising', ': ', 'wait until they finish');
    return [{ ...waiting, node: name, lasting: 'transient' }];
  });
  return toVerdicts('initial-sync', found, 'no replica is in its initial sync', all);
};

/**
 * Each node's metadata store is initialised and has data (4.0.6+). With Khepri, its Raft group has one leader and
 * includes every member, and all members have one cluster id.
 */
export const metadataStore: Check = async (survey) => {
  const members = membersWith('metadata_store_checks', survey.members);
  const group = await checkKhepriGroup(survey);
  if (members.length === 0 && group === undefined) return [];
  const { found, all } = await eachMember(members, async ({ member }) =>
    (await checkMetadataStore(member)).map(transientBlocker),
  );
  const allFound = [...found, ...(group?.found ?? [])];
  return toVerdicts(
    'metadata-store',
    allFound,
    'every metadata store has its data',
    all && group?.all !== false && survey.flags !== undefined,
  );
};

/** Checks Khepri's Raft group through one node. Returns undefined without Khepri. */
async function checkKhepriGroup({ members, flags }: Survey): Promise<MemberFindings | undefined> {
  const [via] = answeringMembers(members);
  if (via === undefined || !(hasKhepri({ flags }) || membersWith('khepri_only', [via]).length > 0)) return undefined;
  const names = members.map(({ name }) => name);
  const { found, all } = await eachMember([via], async ({ member }) => {
    const states = (await askForPlan(via).catch(asUnknown))?.metadataStates;
    const problem = await metadataGroupProblem(member, names, states?.size ? states : undefined);
    if (problem === undefined) return [];
    const { node: _, ...clusterWide } = metadataStoreFinding(via.name, problem);
    return [transientBlocker(clusterWide)];
  });
  // `membership` reports a node that runs alone.
  const joined = answeringMembers(members).filter(({ view = [] }) => view.length >= names.length);
  const ids = await compareClusterIds(
    joined.map(({ member }) => member),
    names,
  );
  const unread = ids.notChecked.map(({ node, reason }) => notChecked(reason, node));
  return { found: [...found, ...ids.found.map(asBlocker), ...unread], all: all && joined.length === members.length };
}

/**
 * Before a join: what is declared runs on the members, and on the `joined` nodes of an earlier attempt. Only a node with a
 * stream coordinator of its own blocks, because the run would wait for it for ever.
 */
export const inventory =
  (joined: readonly NamedNode[] = []): Check =>
  async ({ members }) => {
    const asked = [...answeringMembers(members).map(({ member }) => member), ...joined];
    const { found, notChecked: unread } = await takeInventory(asked);
    const findings = found.map((one): RunFinding => {
      const isApart = one.check === 'inventory' && one.cause === 'dead-replicas';
      return { ...asBlocker(one), level: isApart ? 'blocker' : 'warning' };
    });
    // Other checks name a member that cannot be reached, and one that is down may be the one that is being replaced.
    const unexplained = unread.filter(
      ({ node, reason }) =>
        reason !== memberMissing && members.some((one) => one.name === node && one.problems.length === 0),
    );
    return toVerdicts(
      'inventory',
      [...findings, ...unexplained.map(({ reason }) => notChecked(reason))],
      unread.length > 0 ? '' : 'what is declared runs, and nothing is left over',
    );
  };

const transientBlocker = (finding: HealthFinding): RunFinding => asBlocker({ ...finding, lasting: 'transient' });

/** Checks that no node's turn breaks a majority. Separates structural problems from those that waiting resolves. */
export const quorum: Check = async (survey, options) => {
  const nodes = survey.members.map(({ name }) => name);
  const { queues } = survey;
  const critical = new Map<string, readonly HealthFinding[]>();
  const { found: unchecked, all } = await eachMember(pendingMembers(survey, options), async ({ member, name }) => {
    critical.set(name, await checkQuorum(member, nodes, queues && (async () => queues)));
    return [];
  });
  const located = await withDeadReplicas(
    nodes.flatMap((name) => critical.get(name) ?? []),
    answeringMembers(survey.members).map(({ member }) => member),
  );
  const blockers = located.map(
    (finding): RunFinding => ({
      ...asBlocker(finding),
      ...(finding.lasting === 'structural' && { override: 'unavailable-queues' }),
    }),
  );
  const found = [...blockers, ...unchecked];
  return toVerdicts('quorum', found, 'no queue, stream or Raft component depends on a single node', all);
};

/** Warns about classic queues that no other node can serve during a turn. `shape` covers a single node. */
export const unreplicated: Check = (survey, options) => {
  const { queues, members } = survey;
  if (members.length === 1) return [];
  if (queues === undefined) return toVerdicts('unreplicated', [notChecked('the queues could not be listed')], '');
  const alone = queues.filter(isUnreplicated);
  const khepri =
    hasKhepri(survey) || options.khepri ? ', and with Khepri, clients cannot declare them again until it is back' : '';
  const effect = (durable: boolean, node: string) =>
    durable
      ? `classic queues without a replica are unavailable while ${node} restarts`
      : `non-durable queues and their messages are lost when ${node} restarts${khepri}`;
  const found = pendingMembers(survey, options).flatMap(({ name }) =>
    [true, false].flatMap((durable): readonly RunFinding[] => {
      const objects = queueSubjects(alone.filter((queue) => queue.node === name && queue.durable === durable));
      if (objects.length === 0) return [];
      const problem = `${effect(durable, 'this node')}: ${joinQueues(objects)}`;
      return [
        {
          level: 'warning',
          node: name,
          problem,
          summary: effect(durable, 'their node'),
          objects,
          ...(!durable && { rule: 'non-durable' }),
        },
      ];
    }),
  );
  return toVerdicts('unreplicated', found, '');
};

/** Every mirrored queue has a synchronised mirror (up to 3.13). */
export const mirrors: Check = async (survey, options) => {
  const members = membersWith('mirrored_queues', pendingMembers(survey, options));
  if (members.length === 0) return [];
  const { found, all } = await eachMember(members, async ({ member, name }) => {
    const queues = await mirrorCritical(member);
    if (queues.length === 0) return [];
    const found = `mirrored queues have no synchronised mirror elsewhere: ${joinQueues(queues)}`;
    if (options.syncMirrors === true && queues.every((queue) => hasMirrors(queue, survey)))
      return [{ ...warning(`${found}. The run synchronises them before it stops the node`), node: name }];
    return [{ ...blocker(found, '\n', mirrorAdvice(queues, survey)), node: name, lasting: 'transient' }];
  });
  return toVerdicts('mirrors', found, 'every mirrored queue has a synchronised mirror', all);
};

/** Only a queue that has a mirror can be synchronised. */
function mirrorAdvice(queues: readonly CriticalQueue[], survey: Survey): string {
  const mirrored = queues.filter((queue) => survey.queues === undefined || hasMirrors(queue, survey));
  return lines(
    mirrored.length > 0 && 'To synchronise their mirrors:',
    ...syncCommands(mirrored),
    mirrored.length < queues.length &&
      lines(
        'To give a queue a mirror, let its policy ask for a second running node (ha-mode, ha-params).',
        addMirrorsAdvice(),
      ),
  );
}

const hasMirrors = ({ name, vhost }: CriticalQueue, { queues = [] }: Survey): boolean =>
  queues.some(
    (queue) =>
      queue.name === name && queue.vhost === vhost && Array.isArray(queue.slave_nodes) && queue.slave_nodes.length > 0,
  );

/**
 * Up to 3.13, a mirror is empty after its node restarts and by default is not synchronised. Warns in advance that
 * either the run waits or synchronisation blocks the queues.
 */
export const mirrorSync: Check = (survey, options) => {
  const turns = new Set(membersWith('mirrored_queues', pendingMembers(survey, options)).map(({ name }) => name));
  if (turns.size === 0) return [];
  const { queues = [] } = survey;
  const emptied = queues
    .filter((queue) => losesMirrors(queue, turns) && !syncsAutomatically(queue) && queue.messages !== 0)
    .toSorted((one, other) => (other.messages ?? 0) - (one.messages ?? 0));
  const names = joinTexts(
    emptied,
    ({ vhost, name, messages }) => `${queueName(vhost, name)} (${messagesText(messages)})`,
  );
  const limit = options.timeouts['await-catchup'] ?? defaultTimeouts['await-catchup'];
  const found =
    options.syncMirrors === true
      ? warning(
          `the run synchronises the mirrors of these queues, and each queue is blocked meanwhile, a large one for minutes or hours: ${names}`,
        )
      : warning(
          `mirrors are empty after a restart, and these queues do not synchronise them automatically (ha-sync-mode is manual): ${names}. After each restart, the run waits until consumers have taken the messages that the mirror lacks. It pauses if that takes more than ${limit} s`,
          '. ',
          'With --sync-mirrors the run synchronises them; each queue is blocked meanwhile, a large one for minutes or hours',
        );
  return toVerdicts(
    'mirror-sync',
    emptied.length === 0 ? [] : [found],
    'no mirrors have to be synchronised by hand',
    survey.queues !== undefined,
  );
};

/** True if the run restarts all replicas, or all except one: at some point only the leader has the messages. */
function losesMirrors({ node, slave_nodes: mirrors }: Queue, turns: ReadonlySet<string>): boolean {
  if (!Array.isArray(mirrors) || mirrors.length === 0) return false;
  return [node, ...mirrors].filter((name) => !turns.has(String(name))).length <= 1;
}

/**
 * Warns about quorum queues and streams that cannot lose another replica after a member leaves, and advises a fix.
 * Never a blocker.
 */
export const redundancy =
  (node: string, change: MembershipChange): Check =>
  ({ queues }) => {
    const without = queuesWithoutSpare(copiesIn(queues ?? []), change);
    const fine = 'every quorum queue and stream can lose a replica afterwards';
    if (without.length === 0) return toVerdicts('redundancy', [], fine, queues !== undefined);
    const problem = `after this change of members, these queues would lose their majority if one more replica failed: ${joinNames(without.map(queueTitle))}`;
    const advice = lines(...replicaAdvice(without, change.after));
    return toVerdicts(
      'redundancy',
      [{ level: 'warning', node, problem, advice, objects: queueSubjects(without) }],
      fine,
    );
  };
