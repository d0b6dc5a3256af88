import type { Queue } from '../../api/queues.ts';
import { CliError, Interrupted } from '../../errors.ts';
import { hasFeature } from '../../versions/capabilities.ts';
import { hiddenVhosts, notCheckedIn, queueWithoutStatistics, statisticsOff } from '../facts/missing-data.ts';
import { firstNode, isUnanswered } from '../facts/node-queries.ts';
import { isOutOfService, type ScannedQueue, scanQueues } from '../facts/queue-scan.ts';
import { type AnsweringNode, answering, inScope, type Snapshot } from '../facts/snapshot.ts';
import { joinQueueNames, levelOf, mergeOutcomes, notChecked, type Outcome, outcome, type QueueId } from '../finding.ts';
import { type Amount, thresholdFindings } from './backlogs.ts';
import { balanceChecks, balanceWatcher } from './balance.ts';
import { isLeaderless, isStreamWithoutPlacement, leaderlessFinding, withoutElectedLeader } from './leaders.ts';
import { expiringFinding, leaseColumns, leaseOf } from './leases.ts';
import {
  hasStaleMirror,
  lacksMirrors,
  type MirroredQueue,
  missingMirrorsFinding,
  staleMirrorsFinding,
} from './mirrors.ts';
import { stillThere } from './second-look.ts';

/** Runs all checks that need the list of queues, in one pass over it. */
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
  return {
    ...all,
    found: [
      ...(lasting.length === 0 ? [] : [leaderlessFinding(lasting, allNodesRun(answering(snapshot.nodes)[0]))]),
      ...rest,
    ],
  };
}

const allNodesRun = (member: AnsweringNode | undefined) => member?.view.every(({ running }) => running);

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
  const all = [...checks, ...balanceChecks];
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

async function judgeQueues(
  member: AnsweringNode,
  checks: readonly QueueCheck[],
  snapshot: Snapshot,
  scan: Scan,
): Promise<Outcome> {
  const { limits, onQueue } = snapshot;
  const balance = balanceWatcher(member, snapshot);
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
    balance.visit({ queue, hasStatistics });
    const measure = (check: keyof typeof large, count: number | undefined) => {
      if (count !== undefined && levelOf(check, count, limits) !== 'ok') large[check].push({ queue, count });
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
    if (queue.type === 'stream') return;
    measure('queue-length', queue.messages);
    measure('unacknowledged', queue.messages_unacknowledged);
  };
  await scan(visit, [...balance.columns, ...leaseColumns]);
  const { outcome: remainders, doubts } = await balance.judge();
  const cause = member.overview.disable_stats === true ? statisticsOff : queueWithoutStatistics;
  const judged = outcome(
    [
      ...(leaderless.length === 0 ? [] : [leaderlessFinding(leaderless, allNodesRun(member))]),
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
  return mergeOutcomes([judged, remainders]);
}

/** Only a policy adds mirrors. A queue that reports no count has not reported its policy either. */
function hasUnknownMirrors(queue: Queue, areOld: boolean): boolean {
  const { type, policy, messages, exclusive, slave_nodes: mirrors, effective_policy_definition: definition } = queue;
  if (type !== 'classic' || exclusive) return false;
  // Only the policy's definition tells whether an empty list is a fault.
  if (Array.isArray(mirrors)) return areOld || (mirrors.length === 0 && definition === undefined);
  return Boolean(policy) || messages === undefined;
}
