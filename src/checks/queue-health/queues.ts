import { ApiRefused } from '../../api/errors.ts';
import { type ManagementApi, path } from '../../api/management-api.ts';
import { narrowedTo } from '../../api/name-filter.ts';
import { type Queue, queueItems, queueItemsWithDown } from '../../api/queues.ts';
import { hasQueueTotals } from '../../api/unlisted-queues.ts';
import { collectItems } from '../../async/items.ts';
import { CliError, Interrupted, NotFound, NotPermitted } from '../../errors.ts';
import { commandToType, lines } from '../../text/advice.ts';
import { hasFeature } from '../../versions/capabilities.ts';
import { hiddenVhosts, notCheckedIn, queueWithoutStatistics, statisticsOff } from '../facts/missing-data.ts';
import { askEach, firstNode, isUnanswered, type NamedNode } from '../facts/node-queries.ts';
import { isOutOfService, type ScannedQueue, scanQueues } from '../facts/queue-scan.ts';
import { type AnsweringNode, answering, inScope, type Snapshot } from '../facts/snapshot.ts';
import {
  formatNumber,
  type HealthFinding,
  joinNames,
  joinQueueNames,
  joinTexts,
  levelOf,
  mergeOutcomes,
  namesOf,
  notChecked,
  type Outcome,
  outcome,
  type QueueId,
  queueName,
  queueSubjects,
  type Thresholds,
  thresholdText,
} from '../finding.ts';
import { expiringFinding, leaseColumns, leaseOf } from './leases.ts';
import {
  hasStaleMirror,
  lacksMirrors,
  type MirroredQueue,
  missingMirrorsFinding,
  staleMirrorsFinding,
} from './mirrors.ts';
import { flowWatcher, withoutConsumers } from './queue-flow.ts';
import { type CriticalQueue, queuesInAnswer } from './quorum.ts';
import { stillThere } from './second-look.ts';
import { stuckChecks } from './stuck-texts.ts';
import { type Doubts, stuckWatcher } from './stuck-work.ts';

/** The checks that need the rates of queues. */
export const flowChecks = ['dropped', 'unconsumed', 'unaccounted', 'full', ...stuckChecks] as const;

/**
 * Finds queues and streams that are down, leaderless or long, or have unsynchronised mirrors or many unacknowledged
 * messages.
 */
export async function checkQueues(snapshot: Snapshot): Promise<Outcome> {
  const unelected = firstNode(snapshot, 'leaders', async ({ node, name }) => {
    const queues = ((await withoutElectedLeader({ node, name })) ?? []).filter(
      // A Raft group of the broker has no virtual host.
      (queue) => queue.vhost === '' || inScope(snapshot)(queue),
    );
    return queues.length === 0 ? [] : [leaderlessFinding(queues)];
  });
  const all = mergeOutcomes(await Promise.all([checkListedQueues(snapshot), unelected]));
  const leaderless = all.found.flatMap(({ check, objects = [] }) => (check === 'leaders' ? objects : []));
  const lasting = await stillThere(snapshot, leaderless, async (member) => {
    const again: QueueId[] = [...((await withoutElectedLeader(member)) ?? [])];
    await scanQueues(member, true, ({ queue }) => void (isLeaderless(queue) && again.push(queue)));
    return again;
  });
  const rest = all.found.filter(({ check, objects }) => check !== 'leaders' || objects === undefined);
  return { ...all, found: [...(lasting.length === 0 ? [] : [leaderlessFinding(lasting)]), ...rest] };
}

/** Runs the checks of `checkQueues` for one queue that the caller has read, and lists no others. */
export const checkQueue = (member: AnsweringNode, snapshot: Snapshot, queue: ScannedQueue): Promise<Outcome> =>
  judgeQueues(member, listChecks(snapshot), snapshot, async (visit) => visit(queue));

function listChecks(snapshot: Snapshot): readonly QueueCheck[] {
  const mayHaveMirrors = answering(snapshot.nodes).some(({ overview }) =>
    hasFeature(overview.rabbitmq_version ?? '', 'mirrored_queues'),
  );
  return ['leaders', ...(mayHaveMirrors ? ['mirrors' as const] : []), 'leases', 'queue-length', 'unacknowledged'];
}

async function checkListedQueues(snapshot: Snapshot): Promise<Outcome> {
  const checks = listChecks(snapshot);
  const all = [...checks, ...flowChecks];
  const parts: Outcome[] = [];
  const failure = await firstNode(snapshot, 'leaders', async (member) => {
    parts.push(await judgeQueues(member, checks, snapshot, scanOf(member, snapshot)));
    const hidden = await (snapshot.hiddenVhosts?.() ?? hiddenVhosts(member.node.api));
    parts.push(notCheckedIn(hidden, all));
    return [];
  });
  snapshot.queueList?.resolve(undefined);
  // All these checks read the same list, so its failure applies to each.
  const reasons = [
    ...failure.found.map(() => 'the queues could not be listed'),
    ...failure.notChecked.map(({ reason }) => reason),
  ];
  return mergeOutcomes([...parts, outcome(failure.found), ...reasons.map((reason) => notChecked(all, reason))]);
}

type Scan = (visit: (one: ScannedQueue) => void, columns: readonly string[]) => Promise<void>;

/** Lists the whole cluster, unless a single virtual host is all that is wanted. */
function scanOf(member: AnsweringNode, { apiOnly, vhosts, onQueue, queueList }: Snapshot): Scan {
  return async (visit, columns) => {
    if (vhosts?.length === 1 && onQueue === undefined) {
      queueList?.resolve(undefined);
      try {
        return void (await scanQueues(member, apiOnly, visit, columns, vhosts[0]));
      } catch (error) {
        // The cluster's list works beside a virtual host that is missing, hidden or down, or whose name a proxy mangles.
        if (!(error instanceof CliError) || error instanceof Interrupted || isUnanswered(error)) throw error;
      }
    }
    const definitions = await scanQueues(member, apiOnly, visit, columns);
    queueList?.resolve(definitions);
  };
}

type QueueCheck = 'leaders' | 'mirrors' | 'leases' | 'queue-length' | 'unacknowledged';

interface Amount {
  readonly queue: Queue;
  readonly count: number;
  readonly isStream: boolean;
}

async function judgeQueues(
  member: AnsweringNode,
  checks: readonly QueueCheck[],
  snapshot: Snapshot,
  scan: Scan,
): Promise<Outcome> {
  const { limits, onQueue } = snapshot;
  const flow = flowWatcher(member, snapshot);
  const work = stuckWatcher(member, snapshot);
  const leaderless: QueueId[] = [];
  const mirrors: MirroredQueue[] = [];
  const unmirrored: MirroredQueue[] = [];
  const canMirror = member.view.filter(({ running }) => running).length > 1;
  // With these settings, a queue keeps listing mirrors that are gone (3.13.7).
  const listsOldMirrors = member.overview.disable_stats === true && member.overview.enable_queue_totals === true;
  const expiring: Queue[] = [];
  const large = { 'queue-length': [] as Amount[], unacknowledged: [] as Amount[] };
  const unknown: Record<QueueCheck, Queue[]> = {
    leaders: [],
    mirrors: [],
    leases: [],
    'queue-length': [],
    unacknowledged: [],
  };
  const visit = ({ queue, hasStatistics }: ScannedQueue) => {
    onQueue?.(queue);
    if (!inScope(snapshot)(queue)) return;
    flow.visit({ queue, hasStatistics });
    work.visit({ queue, hasStatistics });
    const isStream = queue.type === 'stream';
    const measure = (check: keyof typeof large, count: number | undefined) => {
      if (count !== undefined && levelOf(check, count, limits) !== 'ok') large[check].push({ queue, count, isStream });
      // A queue that is down may report 0 or an old count.
      else if (count === undefined || isOutOfService(queue)) unknown[check].push(queue);
    };
    if (isLeaderless(queue)) leaderless.push(queue);
    else if (queue.state === undefined || isStreamWithoutPlacement(queue)) unknown.leaders.push(queue);
    if (!hasStatistics && hasUnknownMirrors(queue, listsOldMirrors)) unknown.mirrors.push(queue);
    else if (hasStaleMirror(queue)) mirrors.push({ name: queue.name ?? '', vhost: queue.vhost ?? '/' });
    else if (canMirror && lacksMirrors(queue)) unmirrored.push({ name: queue.name ?? '', vhost: queue.vhost ?? '/' });
    const lease = leaseOf(queue);
    if (lease === 'runs out') expiring.push(queue);
    else if (lease === 'unknown') unknown.leases.push(queue);
    measure('queue-length', queue.messages);
    if (!isStream) measure('unacknowledged', queue.messages_unacknowledged);
  };
  await scan(visit, [...flow.columns, ...work.columns, ...leaseColumns]);
  const [flows, { outcome: stuck, doubts }] = await Promise.all([flow.judge(), work.judge()]);
  const cause = member.overview.disable_stats === true ? statisticsOff : queueWithoutStatistics;
  const judged = outcome(
    [
      ...(leaderless.length === 0 ? [] : [leaderlessFinding(leaderless)]),
      ...(mirrors.length === 0 ? [] : [staleMirrorsFinding(mirrors)]),
      ...(unmirrored.length === 0 ? [] : [missingMirrorsFinding(unmirrored)]),
      ...(expiring.length === 0 ? [] : [expiringFinding(expiring)]),
      ...thresholdFindings('queue-length', large['queue-length'], limits, doubts),
      ...thresholdFindings('unacknowledged', large.unacknowledged, limits),
    ],
    checks
      .filter((check) => unknown[check].length > 0)
      .map((check) => ({ check, reason: `unknown for ${joinQueueNames(unknown[check])}, because ${cause}` })),
  );
  return mergeOutcomes([judged, flows, stuck]);
}

/** Only a policy adds mirrors. A queue that reports no count has not reported its policy either. */
function hasUnknownMirrors(queue: Queue, areOld: boolean): boolean {
  const { type, policy, messages, exclusive, slave_nodes: mirrors, effective_policy_definition: definition } = queue;
  if (type !== 'classic' || exclusive) return false;
  // Only the policy's definition tells whether an empty list is a fault.
  if (Array.isArray(mirrors)) return areOld || (mirrors.length === 0 && definition === undefined);
  return Boolean(policy) || messages === undefined;
}

/** With `management.enable_queue_totals`, the list never names the node of a stream. */
const isStreamWithoutPlacement = ({ type, state, leader, node }: Queue): boolean =>
  type === 'stream' && state === 'running' && leader === undefined && node === undefined;

/** Lists the longest queue first; it determines the level. */
function thresholdFindings(
  check: 'queue-length' | 'unacknowledged',
  amounts: readonly Amount[],
  limits: Thresholds,
  doubts: Doubts = new Map(),
): readonly HealthFinding[] {
  const sorted = amounts.toSorted((a, b) => b.count - a.count);
  const most = sorted[0]?.count;
  if (most === undefined) return [];
  const level = levelOf(check, most, limits);
  if (level === 'ok') return [];
  const streams = sorted.filter(({ isStream }) => isStream).map(({ queue }) => queue);
  const doubtOf = (queue: Queue) => {
    const use = check === 'queue-length' ? withoutConsumers(queue) : undefined;
    return doubts.get(queue) ?? (use === 'polled' ? undefined : use);
  };
  const namesWith = (doubt: ReturnType<typeof doubtOf>) =>
    joinQueueNames(
      sorted.filter(({ queue, isStream }) => !isStream && doubtOf(queue) === doubt).map(({ queue }) => queue),
    );
  const [unconsumed, delaying] = [namesWith('unread'), namesWith('delay')];
  const [stuck, unknown, others] = [namesWith('stuck'), namesWith('unknown'), namesWith(undefined)];
  const shown = joinTexts(
    sorted,
    ({ queue, count }) => `${queueName(queue.vhost, queue.name)} (${formatNumber(count)})`,
  );
  const hasConsumers = sorted.some(({ queue, isStream }) => !isStream && queue.consumers !== 0);
  const what = check === 'queue-length' ? 'messages' : 'unacknowledged messages';
  const threshold = thresholdText(check, sorted.length > 1 ? 'warning' : level, limits);
  return [
    {
      check,
      level,
      objects: queueSubjects(sorted.map(({ queue }) => queue)),
      value: most,
      problem: `queues have ${threshold} ${what}: ${shown}`,
      advice: lines(
        stuck !== '' && `The consumers of ${stuck} are stuck: repair them first.`,
        unknown !== '' && `Check first whether the consumers of ${unknown} work.`,
        unconsumed !== '' &&
          `No consumer is subscribed to ${unconsumed}. Start one, or set a limit by policy if you can accept losing old messages.`,
        delaying !== '' &&
          `No consumer is subscribed to ${delaying}, where messages are dead-lettered when they expire. If a consumer is missing, start it. If the messages only wait for a retry, add no consumer or length limit: find out why so many are retried.`,
        others !== '' && advice[check](others),
        check === 'queue-length' && hasConsumers && listConsumers(),
        streams.length > 0 && streamAdvice(streams),
      ),
    },
  ];
}

const advice = {
  'queue-length': (names: string) =>
    `If the consumers of ${names} work, add more or faster ones, or a limit by policy if you can accept losing old messages.`,
  unacknowledged: () =>
    lines(
      `Consumers take messages and do not acknowledge them: ${commandToType('list_channels', ['name', 'prefetch_count', 'messages_unacknowledged'])}`,
      'Let them acknowledge each message, and give them a prefetch. Restarting a stuck consumer returns its messages to the queue.',
    ),
} as const;

const listConsumers = (): string =>
  `List the consumers: ${commandToType('list_consumers', ['queue_name', 'user', 'peer_host', 'connection_name'], { 'all-vhosts': true })}`;

const streamAdvice = (streams: readonly Queue[]): string =>
  `Consumers do not shorten a stream (${joinQueueNames(streams)}). Limit it with max-age or max-length-bytes in a policy, or raise --queue-length.`;

/** Describes queues that are down or have no leader, each once. */
export function leaderlessFinding(queues: readonly QueueId[]): HealthFinding {
  const byName = new Map(queues.map((queue) => [queueName(queue.vhost, queue.name), queue]));
  return {
    check: 'leaders',
    level: 'critical',
    objects: queueSubjects([...byName.values()]),
    problem: `queues without a leader, or down: ${joinNames([...byName.keys()])}`,
    advice: `Start the nodes that have their replicas. List those nodes: ${commandToType('list_queues', ['name', 'type', 'state', 'members'], { 'all-vhosts': true })}`,
  };
}

/** Returns the queues and streams that have no leader or are not running, as `VHOST NAME`. Throws API errors. */
export async function listLeaderlessQueues(via: NamedNode): Promise<readonly string[]> {
  const list = (await hasQueueTotals(via.node.api)) ? queueItemsWithDown : queueItems;
  const queues = await collectItems(list(via.node.api, undefined, ['type', 'state', 'leader', 'node']));
  return queues.filter(isLeaderless).map(({ vhost, name }) => `${vhost} ${name}`);
}

/** Needs the columns type, state, leader and node. A quorum queue that has lost its majority still names its last leader. */
export function isLeaderless(queue: Queue): boolean {
  const { state, type, leader, node } = queue;
  if (isOutOfService(queue)) return true;
  return type !== 'classic' && state !== undefined && !(leader ?? node) && !isStreamWithoutPlacement(queue);
}

/**
 * Returns the quorum queues of all virtual hosts that this member sees without an elected leader. Undefined before 4.1,
 * which lacks the check. The caller reports hidden virtual hosts. Throws API errors.
 */
export async function withoutElectedLeader({ node }: NamedNode): Promise<readonly CriticalQueue[] | undefined> {
  try {
    await node.api.request('GET', path`health/checks/quorum-queues-without-elected-leaders/all-vhosts`);
    return [];
  } catch (error) {
    if (error instanceof NotFound) return undefined;
    if (!(error instanceof ApiRefused) || error.answer.status !== 'failed') throw error;
    return queuesInAnswer(error.answer, String(error.answer.reason ?? error.message));
  }
}

/** The queues of `health --queues`. */
export interface NamedQueues {
  readonly vhost: string;
  readonly names: readonly string[];
  readonly minConsumers: number | undefined;
}

/**
 * Checks that the queues exist and have enough consumers. The user asked for these very queues, so an unknown result is
 * a warning: an alert must not end only because the numbers are missing.
 */
export async function checkNamedQueues({ nodes }: Snapshot, wanted: NamedQueues): Promise<Outcome> {
  const { found, unchecked } = await askEach(answering(nodes).slice(0, 1), async ({ node }) => {
    const queues = await findQueues(node.api, wanted);
    return [...missingQueues(queues, wanted), ...missingConsumers(queues, wanted)];
  });
  return outcome(
    [...found, ...unchecked.flatMap(({ error }) => unlisted(error, wanted))],
    unchecked.map(() => ({ check: 'consumers', reason: 'the queues could not be listed' })),
  );
}

async function findQueues(api: ManagementApi, { vhost, names, minConsumers }: NamedQueues): Promise<readonly Queue[]> {
  const wanted = new Set<string | undefined>(names);
  const found: Queue[] = [];
  const columns = [minConsumers === undefined ? 'name' : 'consumers'];
  const list = (await hasQueueTotals(api))
    ? queueItemsWithDown(api, vhost, columns)
    : queueItems(narrowedTo(api, 'queues', names), vhost, columns);
  for await (const batch of list) found.push(...batch.filter(({ name }) => wanted.has(name)));
  return found;
}

const queuesIn = (vhost: string, names: readonly string[]) => queueSubjects(names.map((name) => ({ vhost, name })));

function missingQueues(queues: readonly Queue[], { vhost, names: wanted }: NamedQueues): readonly HealthFinding[] {
  const existing = new Set(queues.map(({ name }) => name));
  const objects = queuesIn(
    vhost,
    wanted.filter((name) => !existing.has(name)),
  );
  const names = namesOf(objects);
  if (names.length === 0) return [];
  return [
    {
      check: 'queues',
      level: 'critical',
      objects,
      problem: `${joinNames(names)} ${names.length === 1 ? 'does' : 'do'} not exist`,
      advice: `Check the names and -p, or start the application that declares the queues. List all queues: ${commandToType('list_queues', [], { 'all-vhosts': true })}`,
    },
  ];
}

function missingConsumers(queues: readonly Queue[], { vhost, minConsumers }: NamedQueues): readonly HealthFinding[] {
  if (minConsumers === undefined) return [];
  const label = ({ name }: Queue) => queueName(vhost, name);
  const subjects = (some: readonly Queue[]) => queueSubjects(some.map(({ name }) => ({ vhost, name })));
  const few = queues.filter(({ consumers }) => typeof consumers === 'number' && consumers < minConsumers);
  const unknown = queues.filter(({ consumers }) => typeof consumers !== 'number');
  const count = ({ consumers }: Queue) => (consumers === 0 ? 'none' : `${consumers} of ${minConsumers}`);
  const list = `List the consumers: ${commandToType('list_consumers', [], { vhost })}`;
  const findings: readonly HealthFinding[] = [
    {
      check: 'consumers',
      level: 'critical',
      objects: subjects(few),
      problem: joinNames(few.map((queue) => `${label(queue)} has ${count(queue)}`)),
      advice: `Start the applications that consume from these queues. ${list}`,
    },
    {
      check: 'consumers',
      level: 'warning',
      objects: subjects(unknown),
      problem: `the server reports no count for ${joinNames(unknown.map(label))}`,
      advice: `The queue is new or down, or the server keeps no statistics. ${list}`,
    },
  ];
  return findings.filter(({ objects = [] }) => objects.length > 0);
}

function unlisted(error: CliError, { vhost, names }: NamedQueues): readonly HealthFinding[] {
  const grant = `The user needs access to the virtual host. An administrator can grant it without any rights: ${commandToType('set_permissions', ['USER', '^$', '^$', '^$'], { vhost, username: 'ADMIN' })}`;
  if (error instanceof NotFound)
    return [
      {
        check: 'queues',
        level: 'critical',
        objects: queuesIn(vhost, names),
        problem: `the virtual host ${vhost} does not exist`,
        advice: `Check -p against this list: ${commandToType('list_vhosts')}`,
      },
    ];
  const advice = error instanceof NotPermitted ? grant : 'Try again, with a longer --timeout if the node is busy.';
  return [
    { check: 'queues', level: 'warning', problem: `cannot list the queues in ${vhost}: ${error.message}`, advice },
  ];
}
