import { getFullOverview, getOverview, identityColumns } from '../../api/overview.ts';
import type { Queue } from '../../api/queues.ts';
import { asRecord } from '../../api/shapes.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import { probeIdOf } from '../../cluster/probe-names.ts';
import type { Member } from '../../cluster/stored-runs/member.ts';
import { asUnknown } from '../../errors.ts';
import { isLinkQueue } from '../../queues/link-queues.ts';
import { countConsumers } from '../../queues/listed-consumers.ts';
import { countMessages, totalMessages } from '../../queues/message-counts.ts';
import { listQueuesWithPolicies } from '../../queues/queue-policies.ts';
import { objectKey } from '../../text/object-key.ts';
import { isLeaderless } from '../queue-health/leaders.ts';
import { hasStaleMirror, syncsAutomatically } from '../queue-health/mirrors.ts';

/** The state of the cluster before the run, for the final verification. */
export interface Baseline {
  /** Durable queues that outlive a restart, as `VHOST\0NAME`, sorted. Without those of `health --probe`. */
  readonly queues: readonly string[];
  /** The `queues` that have no leader. */
  readonly leaderless: readonly string[];
  /** The `queues` with unsynchronised mirrors that do not synchronise automatically. */
  readonly unsynchronised?: readonly string[];
  /** In `queues`. Null if unknown, like `connections`. */
  readonly messages: number | null;
  /** The part of `messages` that attached consumers were about to take. */
  readonly inFlight?: number;
  /** Leaders by node, of replicated queues and streams. */
  readonly leaders: Readonly<Record<string, number>>;
  readonly connections: number | null;
  readonly members: readonly string[];
  /** RabbitMQ's version by node. */
  readonly versions: Readonly<Record<string, string>>;
}

/** Captures the current state of the cluster. The queues of a fresh survey save a list. API errors propagate. */
export async function takeBaseline(
  cluster: Cluster,
  members: readonly Member[],
  surveyed?: readonly Queue[],
): Promise<Baseline> {
  const listed = surveyed ?? (await listQueuesWithPolicies(cluster.api, columns));
  const [baseline, queues] = await Promise.all([
    takeBaselineWithoutCount(cluster, members, listed),
    countQueuesOf(lastingQueues(listed), cluster, members).catch(asUnknown),
  ]);
  const short = queues?.filter(({ messages = 0 }) => messages > 0 && messages <= mostInFlight) ?? [];
  const consumers = short.length === 0 ? {} : ((await countConsumers(cluster).catch(asUnknown)) ?? {});
  const inFlight = totalMessages(short.filter((queue) => objectKey(queue) in consumers));
  return { ...baseline, messages: (queues && totalMessages(queues)) ?? null, ...(inFlight && { inFlight }) };
}

/** A longer queue has a backlog, even with a consumer. */
const mostInFlight = 1000;

/** Like `takeBaseline`, but cheap enough to repeat: `messages` is null. */
export async function takeBaselineWithoutCount(
  cluster: Cluster,
  members: readonly Member[],
  surveyed?: readonly Queue[],
): Promise<Baseline> {
  const [queues, overview, versions] = await Promise.all([
    surveyed ?? listQueuesWithPolicies(cluster.api, columns),
    getFullOverview(cluster.api),
    Promise.all(
      members.map(async ({ name, node }) => {
        const { rabbitmq_version: version = '' } = await getOverview(node.api, identityColumns);
        return [name, version] as const;
      }),
    ),
  ]);
  return {
    ...lastingQueues(queues),
    messages: null,
    leaders: countByNode(queues.filter(hasLeader)),
    connections: overview.object_totals?.connections ?? null,
    members: members.map(({ name }) => name).toSorted(),
    versions: Object.fromEntries(versions),
  };
}

type LastingQueues = Pick<Baseline, 'queues' | 'leaderless' | 'unsynchronised'>;

function lastingQueues(queues: readonly Queue[]): LastingQueues {
  const durable = queues.filter((queue) => outlivesRestart(queue) && probeIdOf(queue.name) === undefined);
  const mirrored = durable.filter((queue) => hasStaleMirror(queue) && !syncsAutomatically(queue));
  return {
    queues: durable.map(objectKey).toSorted(),
    leaderless: durable.filter(isLeaderless).map(objectKey).toSorted(),
    ...(mirrored.length > 0 && { unsynchronised: mirrored.map(objectKey).toSorted() }),
  };
}

/**
 * Asks the queues of a baseline for their messages, because the statistics lag and may count a queue twice. Returns
 * null unless each of them answers. Throws API errors.
 */
export async function countMessagesOf(...args: Parameters<typeof countQueuesOf>): Promise<number | null> {
  const queues = await countQueuesOf(...args);
  return (queues && totalMessages(queues)) ?? null;
}

async function countQueuesOf({ queues, leaderless }: LastingQueues, { api }: Cluster, [via]: readonly Member[]) {
  if (leaderless.length > 0) return undefined;
  const wanted = new Set(queues);
  return countMessages(api, {
    node: via?.node,
    expected: wanted.size,
    only: (queue) => wanted.has(objectKey(queue)),
  });
}

const columns = [
  ...['type', 'node', 'leader', 'state', 'durable', 'auto_delete', 'exclusive'],
  ...['arguments', 'slave_nodes', 'synchronised_slave_nodes'],
];

/** Excludes queues that depend on their clients: exclusive, auto-delete and expiring ones, such as MQTT sessions. */
const outlivesRestart = (queue: Queue): boolean =>
  queue.durable === true && queue.auto_delete !== true && queue.exclusive !== true && !expires(queue);

const expires = ({ arguments: args, effective_policy_definition: policy }: Queue): boolean =>
  asRecord(args)['x-expires'] !== undefined || asRecord(policy).expires !== undefined;

/** A classic queue has a leader only if it has mirrors. */
export const hasLeader = ({ type, slave_nodes: mirrors }: Queue): boolean =>
  type === 'quorum' || type === 'stream' || (Array.isArray(mirrors) && mirrors.length > 0);

/** Counts the queues that each node has or leads. */
export function countByNode(queues: readonly Queue[]): Readonly<Record<string, number>> {
  const leaders: Record<string, number> = {};
  for (const { leader, node } of queues) {
    const at = leader ?? node;
    if (at !== undefined) leaders[at] = (leaders[at] ?? 0) + 1;
  }
  return leaders;
}

/** Queues that were there before and are gone, as `VHOST\0NAME`. Omits those that the broker itself replaces. */
export const missingQueues = (before: Baseline, after: Baseline): readonly string[] =>
  missingFrom(before.queues, after.queues).filter((queue) => !isLinkQueue(queue));

/** Returns the baseline without the given queues. */
export function withoutQueues(before: Baseline, gone: readonly string[]): Baseline {
  return { ...before, queues: missingFrom(before.queues, gone), leaderless: missingFrom(before.leaderless, gone) };
}

/** Returns the `names` that are not in `present`. */
export function missingFrom(names: readonly string[], present: readonly string[]): readonly string[] {
  const known = new Set(present);
  return names.filter((name) => !known.has(name));
}
