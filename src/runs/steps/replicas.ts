import { synchroniseQueue } from '../../api/queues.ts';
import { joinNames, queueName } from '../../checks/finding.ts';
import { groupsThatNeed, groupTitle } from '../../checks/inventory/raft-groups.ts';
import { listSyncingQueues, mirrorCritical } from '../../checks/queue-health/mirrors.ts';
import { type CriticalQueue, findUnderReplicated, quorumCritical } from '../../checks/queue-health/quorum.ts';
import type { Member } from '../../cluster/stored-runs/member.ts';
import { commandToType } from '../../text/advice.ts';
import { objectKey } from '../../text/object-key.ts';
import { hasFeature } from '../../versions/capabilities.ts';
import { isLifted } from '../engine/consent.ts';
import { hasReachedPhase } from '../engine/node-facts.ts';
import type { NodeContext, Step } from '../engine/node-turn.ts';
import type { Remaining } from '../engine/wait-until.ts';

/** Waits until nothing would lose its majority without this node. */
export const awaitQuorum: Step = {
  state: 'await-quorum',
  // A drained node is always reported as critical. The check ran before the drain.
  isDone: (facts) => hasReachedPhase(facts, 'drained'),
  perform: async (context) => {
    await awaitQuorumSafe(context);
    await context.wait(() => describeGroups(context), { every: 3000 });
  },
};

/** Waits until no queue would lose its majority without the node. */
export function awaitQuorumSafe(context: NodeContext): Promise<void> {
  return context.wait(async () => describeCritical(await blockingQueues(context, context.member)));
}

/** Names another Raft group that needs the node. If its replica runs on every member, waiting cannot help, so this only warns. */
async function describeGroups({ engine, member, warn }: NodeContext): Promise<true | Remaining> {
  const groups = await groupsThatNeed(member.node);
  const mayReturn = (name: string) => engine.plan.members.includes(name);
  const blocking = isLifted(engine, 'unavailable-queues')
    ? []
    : groups.filter(({ missing }) => missing.some(mayReturn));
  const [first] = blocking;
  if (first === undefined) {
    for (const { name } of groups) warn(`${groupTitle(name)} has no majority while this node is stopped`);
    return true;
  }
  const reason = `${groupTitle(first.name)} would lose its majority, because it lacks ${first.missing.join(', ')}`;
  return { reason, left: blocking.length, unit: 'groups', hint: `To see the remedy: ${commandToType('health')}` };
}

/**
 * Returns a member's quorum-critical queues, except those that waiting cannot help and the operator allowed to be
 * unavailable.
 */
async function blockingQueues(context: NodeContext, member: Member): Promise<readonly CriticalQueue[]> {
  const critical = await quorumCritical(member);
  if (critical.length === 0 || !isLifted(context.engine, 'unavailable-queues')) return critical;
  const names = context.engine.members.map(({ name }) => name);
  const accepted = new Set(await findUnderReplicated(critical, member, names));
  // The stream coordinator and the metadata store have no virtual host.
  const isNamed = ({ vhost, name }: CriticalQueue) =>
    vhost === '' || isLifted(context.engine, 'unavailable-queues', `queue ${queueName(vhost, name)}`);
  return critical.filter((queue) => !(accepted.has(queue) && isNamed(queue)));
}

function describeCritical(queues: readonly CriticalQueue[]): true | Remaining {
  if (queues.length === 0) return true;
  const names = queues.map(({ name, vhost, type }) =>
    vhost === '' ? name : `${typeName(type)} ${queueName(vhost, name)}`,
  );
  const reason = `${joinNames(names)} would lose ${names.length === 1 ? 'its' : 'their'} majority`;
  return { reason, left: queues.length };
}

/** The server names a type or its module. */
const typeName = (type: string): string => (type.includes('stream') ? 'stream' : 'queue');

/** Waits until every mirrored queue has a synchronised mirror on another node. */
export const awaitMirrors: Step = {
  state: 'await-mirrors',
  // A drained node does not answer over HTTP, so this step precedes the drain and takes the version from the plan.
  applies: ({ plan }) => hasFeature(plan.from, 'mirrored_queues'),
  isDone: (facts) => hasReachedPhase(facts, 'drained'),
  perform: (context) => {
    const whyBehind = mirrorSynchroniser(context);
    return context.wait(async () => whyBehind(await mirrorCritical(context.member)));
  },
};

/** How many queues are synchronised at a time: each is blocked meanwhile, and all share the network between the nodes. */
const maxParallelSyncs = 10;

/** In ms. The queue state in the HTTP API may be five seconds old. */
const queueStateLagMs = 10_000;

/**
 * Returns a function that explains why queues lack a synchronised mirror, or returns true if none does. Synchronising
 * blocks a queue, so it happens only with `syncMirrors`, and once per queue: a user who cancels it needs the queue
 * back.
 */
export function mirrorSynchroniser(
  context: NodeContext,
): (behind: readonly CriticalQueue[]) => Promise<true | Remaining> {
  const { engine, member } = context;
  const startedAt = new Map<string, number>();
  return async (behind) => {
    if (behind.length === 0) return true;
    const syncingKeys = await listSyncingQueues(member);
    const isSyncing = (queue: CriticalQueue) =>
      syncingKeys.has(objectKey(queue)) ||
      engine.clock.now() - (startedAt.get(objectKey(queue)) ?? 0) < queueStateLagMs;
    const waiting = behind.filter((queue) => !isSyncing(queue));
    const next = waiting.filter((queue) => !startedAt.has(objectKey(queue)));
    const room = Math.max(0, maxParallelSyncs - (behind.length - waiting.length));
    const toSync = engine.plan.options.syncMirrors === true ? next.slice(0, room) : [];
    if (toSync.length > 0) await engine.lock.check();
    for (const queue of toSync) {
      startedAt.set(objectKey(queue), engine.clock.now());
      context.note(`synchronising the mirrors of ${namesOf([queue])}`);
      await synchroniseQueue(member.node.api, queue.vhost, queue.name);
    }
    const syncing = behind.filter(isSyncing);
    const reason =
      syncing.length > 0
        ? `mirrors of ${namesOf(syncing)} are synchronising: clients cannot use ${syncing.length === 1 ? 'it' : 'them'} meanwhile`
        : `no mirror of ${namesOf(behind)} is synchronised. Wait until consumers have taken the existing messages, or synchronise each queue, which blocks it meanwhile: ${commandToType('sync_queue', ['NAME'], { vhost: 'VHOST' })}`;
    return { reason, left: behind.length, unit: 'mirrors' };
  };
}

const namesOf = (queues: readonly CriticalQueue[]): string =>
  joinNames(queues.map(({ vhost, name }) => queueName(vhost, name)));
