// Whether messages that rabbitctl sends would push older ones out of a queue.

import { listQueues } from '../../api/queues.ts';
import { emptyIfNotFound } from '../../api/refusals.ts';
import { systemClock } from '../../async/clock.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import type { Loss } from '../loss.ts';
import { countMessages, quorumCountLagMs } from '../message-counts.ts';
import { getDefinition } from './delivery-limit.ts';
import { policyDefinitionOf, readVhostPolicies } from './policy.ts';
import { factsOf, type QueueFacts, readQueueFacts, readReadySample } from './queue-facts.ts';
import { bytesIn, hasLimit, type LengthLimits, roomIn } from './room.ts';
import type { RouteReader } from './route-reader.ts';
import { type Envelope, routingKeysOf } from './routes.ts';
import { queuesAlong, traceRoute } from './trace-route.ts';

/** True if the queue, once it is full, confirms a message and drops its oldest one. An exclusive queue keeps no backlog. */
export const dropsOldest = (queue: LengthLimits & Pick<QueueFacts, 'definition'>): boolean =>
  hasLimit(queue) && queue.overflow === 'drop-head' && !queue.definition.exclusive;

/**
 * Returns those of the named queues, or of all, for which `dropsOldest` holds. It asks no queue for its counts, so a busy
 * one cannot delay it. Throws API errors.
 */
export async function findDroppingQueues(
  cluster: Pick<Cluster, 'api' | 'version'>,
  vhost: string,
  names?: readonly string[],
): Promise<readonly QueueFacts[]> {
  const { api } = cluster;
  const [only, ...others] = names ?? [];
  if (names !== undefined && only === undefined) return [];
  const [queues, policies, { rabbitmq }] = await Promise.all([
    only !== undefined && others.length === 0
      ? emptyIfNotFound(
          api,
          getDefinition(api, vhost, only).then((queue) => [queue]),
        )
      : listQueues(api, vhost, ['type', 'arguments', 'exclusive', 'policy']),
    readVhostPolicies(api, vhost),
    cluster.version(),
  ]);
  const wanted = names && new Set(names);
  return queues
    .filter(({ name = '' }) => wanted?.has(name) ?? true)
    .map((queue) => factsOf(queue, policyDefinitionOf(queue, policies, rabbitmq), rabbitmq))
    .filter(dropsOldest);
}

/** Returns the queues that one message would make drop an older one. `size` is called only if it matters. Throws API errors. */
export async function publishLosses(
  cluster: Cluster,
  reader: RouteReader,
  message: Envelope,
  size: () => Promise<number>,
): Promise<readonly Loss[]> {
  const { vhost } = reader;
  const reached =
    message.exchange === ''
      ? [...new Set(routingKeysOf(message))].filter((name) => name !== '')
      : queuesAlong(await traceRoute(reader, message), 'routes', 'possible');
  const names = (await findDroppingQueues(cluster, vhost, reached)).map(({ name }) => name);
  if (names.length === 0) return [];
  const queues = [...(await readQueueFacts(cluster, vhost, names)).values()];
  const bytes = queues.some(({ maxBytes }) => Number.isFinite(maxBytes)) ? (await size()) || 1 : 1;
  const nearlyFull = queues.filter((queue) => excessIn(queue, ampleRoom, bytes) !== 0);
  return (await recount(cluster, vhost, nearlyFull, { acceptsLag: true })).flatMap((queue) => {
    const excess = excessIn(queue, 1, bytes);
    return excess === 0 ? [] : [overflowLoss(vhost, queue, excess)];
  });
}

/** With room for this many messages some seconds ago, a queue is not counted again. */
const ampleRoom = 10_000;

export const roomAdvice = 'Let consumers shorten the full queue, or raise its limit.';

/** Returns how many of the messages do not fit into the queue, or undefined if a count or size is unknown. */
export function excessIn(queue: QueueFacts, messages: number, meanBytes: number | undefined): number | undefined {
  // Only ready messages count against a limit.
  const room = roomIn({ ...queue, counts: queue.counts && { messages: queue.counts.ready } }, meanBytes);
  return room === undefined ? undefined : Math.max(0, messages - room);
}

/** For a queue that `dropsOldest`, and its `excessIn`. */
export function overflowLoss(vhost: string, queue: QueueFacts, excess: number | undefined): Loss {
  const effect =
    excess === undefined
      ? `it may drop its oldest messages at its ${limitText(queue)}, because a count or the size of the messages is unknown`
      : `it drops about ${excess} of its oldest messages at its ${limitText(queue)}`;
  return { object: `queue "${queue.name}" in virtual host "${vhost}"`, effect, avoid: roomAdvice };
}

export const limitText = ({ maxLength, maxBytes }: LengthLimits): string =>
  Object.entries({ 'max-length': maxLength, 'max-length-bytes': maxBytes })
    .flatMap(([key, limit]) => (Number.isFinite(limit) ? `${key} of ${limit}` : []))
    .join(' or ');

/**
 * Counts the quorum queues anew, and waits for the first statistics of a queue whose size matters. If no node can be
 * asked, it waits for the counts too, unless the caller `acceptsLag`. Throws API errors.
 */
export async function recount(
  cluster: Pick<Cluster, 'api' | 'answering'>,
  vhost: string,
  queues: readonly QueueFacts[],
  { withSizes = false, acceptsLag = false } = {},
): Promise<readonly QueueFacts[]> {
  const { api } = cluster;
  const { sleep } = systemClock;
  const late = new Set(queues.filter(({ type }) => type === 'quorum').map(({ name }) => name));
  const only = ({ name = '' }) => late.has(name);
  const node = () => cluster.answering();
  const counted =
    late.size === 0 ? [] : await countMessages(api, { vhost, only, expected: late.size, node, sleep, acceptsLag });
  return Promise.all(
    queues.map(async (queue) => {
      let { counts, sample } = queue;
      if (late.has(queue.name)) {
        const messages = counted.find(({ name }) => name === queue.name)?.messages;
        const held = counts ? counts.messages - counts.ready : 0;
        counts = messages === undefined ? undefined : { messages, ready: Math.max(0, messages - held) };
      }
      const needsSize = (withSizes || Number.isFinite(queue.maxBytes)) && Boolean(counts?.ready);
      for (let ms = 0; needsSize && bytesIn({ counts, sample }) === undefined && ms < quorumCountLagMs; ms += 1000) {
        if (ms > 0) await sleep(1000);
        sample = await readReadySample(api, vhost, queue.name);
      }
      return { ...queue, counts, sample };
    }),
  );
}
