// The two ways to a complete count of a quorum queue that do not wait for the statistics.

import type { Queue } from '../../api/queues.ts';
import { hasFeature } from '../../versions/capabilities.ts';
import { askQueues, type ToolNode } from '../ask-queues.ts';
import { countQuestion } from '../message-counts.ts';
import type { Settings } from '../quorum/settings.ts';
import { hasSingleConsumer } from '../single-consumer.ts';
import { deliveryLimitOf } from './delivery-limit.ts';

/** Counts by the name of the queue. A queue that has given no complete count is absent. */
export type Counts = ReadonlyMap<string, number>;

/** Reads the state of each leader. Throws like `askQueues`. */
export async function countByTool(node: ToolNode, queues: readonly Queue[]): Promise<Counts> {
  const answers = await askQueues(node, queues, countQuestion);
  const counts = queues.map((queue) => [queue.name ?? '', Number(answers(queue)?.[0])] as const);
  return new Map(counts.filter(([, count]) => Number.isInteger(count)));
}

/** What `countOverAmqp` needs of an `AmqpSession`. */
export interface CountingSession {
  probe(queue: string): Promise<{ readonly ready: number; readonly consumers: number } | undefined>;
  consume(queue: string, options: { readonly prefetch: number }, receive: () => void): Promise<() => Promise<void>>;
}

/**
 * Counts a quorum queue for which `amqpShowsAll` holds. Whoever has an unacknowledged message counts as a consumer, so
 * without one, all messages are ready. But a slow queue answers 0 messages and 0 consumers, so that is believed only
 * once the queue reports a consumer of this session. Closing the session returns a message that this consumer got.
 */
export async function countOverAmqp(session: CountingSession, queue: string): Promise<number | undefined> {
  const first = await session.probe(queue);
  if (first?.consumers !== 0) return undefined;
  if (first.ready > 0) return first.ready;
  let hasMessage = false;
  const cancel = await session.consume(queue, { prefetch: 1 }, () => {
    hasMessage = true;
  });
  const second = await session.probe(queue);
  await cancel();
  // A message for this consumer may still be on its way. It would keep the cancelled consumer in the count.
  const third = await session.probe(queue);
  const isEmpty = second?.ready === 0 && second.consumers === 1 && third?.ready === 0 && third.consumers === 0;
  return isEmpty && !hasMessage ? 0 : undefined;
}

/** A queue with a lower delivery limit could drop the message that `countOverAmqp` returns. */
const leastDeliveryLimit = 20;

/**
 * False if the quorum queue can hide messages from `countOverAmqp`: delayed ones, dead letters that their target has
 * not confirmed, and those of a single active consumer. `policy` has the keys that apply to the queue.
 */
export function amqpShowsAll(queue: Queue, policy: Settings, version: string): boolean {
  const strategies = [queue.arguments?.['x-dead-letter-strategy'], policy['dead-letter-strategy']];
  return (
    !hasFeature(version, 'quorum_delayed_messages') &&
    !strategies.includes('at-least-once') &&
    !hasSingleConsumer(queue) &&
    (deliveryLimitOf(queue, policy, version) ?? leastDeliveryLimit) >= leastDeliveryLimit
  );
}
