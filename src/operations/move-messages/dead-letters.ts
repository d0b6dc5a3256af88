// Reads dead letters over AMQP, and decides where each one returns to.

import type { Message } from '../../amqp/message.js';
import { QueueReader } from '../../amqp/read-queue.js';
import type { AmqpSession, Delivery } from '../../amqp/session.js';
import type { Queue } from '../../api/queues.js';
import { asRecord } from '../../api/shapes.js';
import type { CurrentUser } from '../../api/users.js';
import type { Cluster } from '../../cluster/cluster.js';
import type { QueueFacts } from './queue-facts.js';

/** The latest death of a message. */
export interface Origin {
  readonly queue: string;
  readonly reason: string;
  /** The key that the message had in that queue. Dead-lettering may have replaced it. */
  readonly routingKey: string;
}

/** Returns the origin of a message in the queue `source`, or the cause for which it must stay there. */
export function originOf(
  { properties, routingKey, inexact }: Message,
  source: string,
  user: CurrentUser,
): Origin | string {
  const deaths = properties.headers?.['x-death'];
  const { queue, reason, 'routing-keys': keys } = asRecord(Array.isArray(deaths) ? deaths[0] : undefined);
  if (typeof queue !== 'string') return 'no x-death header names an origin';
  if (queue === source) return 'the origin is this queue';
  if (inexact !== undefined) return 'the AMQP client would change a property; --to keeps it';
  // The broker would close the channel.
  if ((properties.user_id ?? user.name) !== user.name && !user.tags.includes('impersonator'))
    return `user_id names another user, and ${user.name} lacks the tag impersonator`;
  const key: unknown = Array.isArray(keys) ? keys[0] : undefined;
  return {
    queue,
    reason: typeof reason === 'string' ? reason : 'unknown',
    routingKey: typeof key === 'string' && Buffer.byteLength(key) <= 255 ? key : routingKey,
  };
}

/** Opens a connection that the caller closes. Throws like `openAmqp`. */
export async function connect(cluster: Cluster, vhost: string, signal?: AbortSignal): Promise<AmqpSession> {
  const { openAmqp } = await import('../../amqp/open.js');
  // The run reports an alarm itself.
  return openAmqp(cluster, { vhost, name: 'rabbitctl (move-messages)', url: cluster.amqpUrl, signal, warn: () => {} });
}

interface Wanted {
  readonly missing: number;
  /** The messages that were read and stay in the queue. */
  readonly skipped: number;
}

/**
 * Yields at most `count` messages from the head of the queue, and leaves them unacknowledged. It fetches only the
 * missing number at a time, and more once it has had to pass many others. Throws like `QueueReader.read`.
 */
export async function* readMessages(
  session: AmqpSession,
  { name, type, definition }: QueueFacts,
  { count, wanted, signal }: { readonly count: number; readonly wanted: () => Wanted; readonly signal: AbortSignal },
): AsyncGenerator<Delivery> {
  const reader = new QueueReader(session, name, signal);
  // An auto-delete queue vanishes when its last consumer leaves, and a second single consumer gets nothing.
  const polls = type === 'classic' && (definition.auto_delete === true || hasSingleConsumer(definition));
  for (let read = 0; read < count; ) {
    const { missing, skipped } = wanted();
    const end = Math.min(count, read + Math.max(missing, Math.floor(skipped / 4)));
    for await (const { deliveries } of reader.read(end, { polls })) {
      read += deliveries.length;
      yield* deliveries;
    }
    if (read < end) return;
  }
}

export const hasSingleConsumer = (queue: Queue): boolean => queue.arguments?.['x-single-active-consumer'] === true;

/**
 * Returns the unacknowledged messages, and closes the session. A nack keeps their order and, since 4.3, uses up no
 * delivery. But a quorum queue without a delivery limit moves them behind the unread ones, which the close alone does not.
 */
export async function returnAndClose(session: AmqpSession, { name, type, deliveryLimit }: QueueFacts): Promise<void> {
  try {
    if (type === 'quorum' && deliveryLimit === undefined && (await session.count(name)).ready > 0) return;
    session.requeue(0, true);
    // A channel that closes drops what it has not yet passed to a quorum queue.
    await session.count(name);
  } catch (error) {
    // The broker returns the messages of a session that has ended.
    if (session.failure === undefined) throw error;
  } finally {
    await session.close();
  }
}
