// RabbitMQ counts no dead letters for a queue, so their flow is inferred.

import { type ManagementApi, path } from '../../api/management-api.ts';
import type { Queue } from '../../api/queues.ts';
import { asRecord, streamItems } from '../../api/shapes.ts';
import { countMessages } from '../../queues/message-counts.ts';
import { isAtLeastOnce } from '../../queues/quorum/settings.ts';
import { deadLetterRoute, limitOf } from '../../queues/rules/policy.ts';
import { reachedQueues, readRoutes } from '../../queues/rules/routes.ts';
import { objectKey } from '../../text/object-key.ts';
import { flowCounters, sampleQuery, samplesOf } from '../facts/flows.ts';
import { keepsDropping } from '../queue-health/dropped-messages.ts';

/**
 * Returns those of `sources` that are dead-lettering now, and whose dead letters depend on one of the `disturbed` queues.
 * Asks nothing without sources. Throws API errors.
 */
export async function findDeadLetterFlows(
  api: ManagementApi,
  sources: readonly Queue[],
  disturbed: readonly Pick<Queue, 'vhost' | 'name'>[],
): Promise<readonly Queue[]> {
  const flowing = sources.length === 0 || disturbed.length === 0 ? [] : await selectFlowing(api, sources);
  const keys = new Set(disturbed.map(objectKey));
  const found = await Promise.all(
    [...Map.groupBy(flowing, ({ vhost = '' }) => vhost)].map(async ([vhost, queues]) => {
      const routes = queues.every((queue) => routeOf(queue).exchange === '') ? new Map() : await readRoutes(api, vhost);
      return queues.filter((queue) => {
        const route = routeOf(queue);
        // Each message's own routing key names the target.
        if (route.exchange === '' && route.routingKey === undefined) return true;
        const targets = reachedQueues(routes, route);
        // Only the leader of a quorum queue sends dead letters, and an election can lose them.
        const involved = queue.type === 'quorum' && targets.length > 0 ? [...targets, queue.name ?? ''] : targets;
        return involved.some((name) => keys.has(objectKey({ vhost, name })));
      });
    }),
  );
  return found.flat();
}

export const mayLoseDeadLetters = (queue: Queue): boolean =>
  routeOf(queue).exchange !== undefined &&
  !(queue.type === 'quorum' && isAtLeastOnce(queue.arguments, policyOf(queue)));

const policyOf = (queue: Queue) => asRecord(queue.effective_policy_definition);
const routeOf = (queue: Queue) => deadLetterRoute(queue.arguments, policyOf(queue));

/** In ms. With a longer TTL, waiting messages are no sign that any expire during a run. */
const longestDelay = 3_600_000;

const counters = ['publish', 'deliver_get', 'redeliver', ...flowCounters.taken].map((name) => `${name}_details`);
const query = {
  ...sampleQuery({ seconds: 60, step: 5 }),
  lengths_age: 60,
  lengths_incr: 5,
  columns: [
    'vhost,name,consumers,messages,messages_details',
    ...['deliver_get', ...counters].map((name) => `message_stats.${name}`),
  ].join(),
};

/** Selects the delay queues that had messages in the last minute, and the queues that keep dropping what they receive. */
async function selectFlowing(api: ManagementApi, sources: readonly Queue[]): Promise<readonly Queue[]> {
  const recent = new Map<string, Queue | undefined>(sources.map((queue) => [objectKey(queue), undefined]));
  for await (const queues of streamItems<Queue>(api, path`queues`, query))
    for (const queue of queues) if (recent.has(objectKey(queue))) recent.set(objectKey(queue), queue);
  const delays = sources.filter(
    (queue) =>
      limitOf('message-ttl', queue.arguments, policyOf(queue)) <= longestDelay &&
      !recent.get(objectKey(queue))?.consumers,
  );
  // A new queue has no statistics yet, and they may be off.
  const unsampled = new Set(delays.map(objectKey).filter((key) => recent.get(key)?.messages_details === undefined));
  const only = (queue: Queue) => unsampled.has(objectKey(queue));
  const counted = unsampled.size === 0 ? [] : await countMessages(api, { only, acceptsLag: true });
  const filled = new Set([
    ...counted.filter(({ messages = 0 }) => messages > 0).map(objectKey),
    ...delays.map(objectKey).filter((key) => samplesOf(recent.get(key), 'messages').some(({ sample }) => sample > 0)),
  ]);
  return sources.filter((queue) => filled.has(objectKey(queue)) || keepsDropping(recent.get(objectKey(queue)) ?? {}));
}
