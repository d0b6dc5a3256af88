import { setTimeout } from 'node:timers/promises';
import type { MemoryGuard } from '../../amqp/memory-guard.ts';
import { QueueReader } from '../../amqp/read-queue.ts';
import type { AmqpSession, Delivery } from '../../amqp/session.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import type { QueueFacts } from '../../queues/rules/queue-facts.ts';
import { hasSingleConsumer } from '../../queues/single-consumer.ts';
import { prefetchFor } from '../../runs/steps/shovels.ts';
import { hasFeature } from '../../versions/capabilities.ts';

interface Wanted {
  readonly missing: number;
  /** The messages that were read and stay in the queue. */
  readonly skipped: number;
}

/** At most this many further messages are read only to keep the order of a quorum queue. */
const mostReadForOrder = 50_000;

/** Reads the head of a queue, holds what it does not remove, and gives that back in its order. */
export class HeldMessages {
  readonly #session: AmqpSession;
  readonly #queue: QueueFacts;
  readonly #guard: MemoryGuard;
  readonly #reader: QueueReader;
  /** The held delivery tags of each consumer. */
  #batches: Set<number>[] = [];
  #open: AsyncGenerator<readonly Delivery[], void> | undefined;
  #read = 0;
  #bytes = 0;
  /** The guard's estimates for all held messages, and for the latest one. */
  #cost = 0;
  #lastCost = 0;
  #endsRedelivered = false;

  constructor(session: AmqpSession, queue: QueueFacts, guard: MemoryGuard, signal: AbortSignal) {
    this.#session = session;
    this.#queue = queue;
    this.#guard = guard;
    this.#reader = new QueueReader(session, queue.name, signal);
  }

  /**
   * Yields messages until `count` are read. It fetches only the missing number at a time, and more once it has had to
   * pass many others. Throws like `QueueReader.read`.
   */
  async *read(count: number, wanted: () => Wanted): AsyncGenerator<Delivery> {
    while (this.#read < count) {
      const { missing, skipped } = wanted();
      const mean = this.#read > 0 ? this.#bytes / this.#read : this.#guard.messageBytes;
      const size = Math.min(count - this.#read, prefetchFor(mean), Math.max(missing, Math.floor(skipped / 4)));
      await this.#guard.admit(this.#cost, size * this.#lastCost);
      const end = this.#read + size;
      const open = this.#readBatch(end);
      this.#open = open;
      // `for await` would abandon the batch if the caller stops early.
      for (let chunk = await open.next(); !chunk.done; chunk = await open.next()) yield* chunk.value;
      if (this.#read < end) return;
    }
  }

  remove({ tag, size, body }: Delivery): void {
    this.#session.ack(tag);
    this.#batches.findLast((tags) => tags.has(tag))?.delete(tag);
    this.#cost -= this.#guard.costOf(body.length, size - body.length);
  }

  /**
   * A quorum queue puts returned messages behind those that were returned earlier, and without a delivery limit behind
   * all others. So this holds the rest too where needed. False if the order may change. Throws like `read`.
   */
  async secureOrder(version: string): Promise<boolean> {
    await this.#endBatch();
    const { name, type, deliveryLimit } = this.#queue;
    if (type !== 'quorum' || this.#batches.length === 0) return true;
    if (!this.#endsRedelivered && (deliveryLimit !== undefined || this.#batches.length === 1)) return true;
    const { ready } = await this.#session.count(name);
    if (ready === 0) return true;
    const costsDeliveries = deliveryLimit !== undefined && hasFeature(version, 'requeue_counts_as_delivery');
    if (costsDeliveries || ready > mostReadForOrder || (await this.#guard.risk(ready))) return false;
    for await (const _ of this.read(this.#read + ready, () => ({ missing: ready, skipped: 0 })));
    return true;
  }

  /** Returns the held messages and closes the session. Since 4.3 a nack, unlike the close, uses up no delivery. */
  async giveBack(): Promise<void> {
    const session = this.#session;
    const { name, type, deliveryLimit } = this.#queue;
    try {
      await this.#open?.return();
      let { ready } = await session.count(name);
      // Only the close puts them in front of the unread ones.
      if (type === 'quorum' && deliveryLimit === undefined && ready > 0) return;
      // One nack for the messages of several consumers would reach a quorum queue in any order.
      let patience = 100;
      for (const tags of type === 'quorum' ? this.#batches.filter(({ size }) => size > 0) : []) {
        session.requeue(Math.max(...tags), true);
        ready += tags.size;
        // If other consumers take the messages, the count is never reached, and the order does not matter.
        while ((await session.count(name)).ready < ready && --patience > 0) await setTimeout(20);
        if (patience > 0) patience = 100;
      }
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

  async *#readBatch(end: number): AsyncGenerator<readonly Delivery[], void> {
    const { type, definition } = this.#queue;
    // An auto-delete queue vanishes when its last consumer leaves, and a second single consumer gets nothing.
    const polls = type === 'classic' && (definition.auto_delete === true || hasSingleConsumer(definition));
    const tags = new Set<number>();
    this.#batches.push(tags);
    for await (const { deliveries } of this.#reader.read(end, { polls })) {
      for (const { tag, size, body, redelivered } of deliveries) {
        tags.add(tag);
        this.#read++;
        this.#bytes += size;
        this.#lastCost = this.#guard.costOf(body.length, size - body.length);
        this.#cost += this.#lastCost;
        this.#endsRedelivered = redelivered;
      }
      yield deliveries;
    }
  }

  async #endBatch(): Promise<void> {
    for await (const _ of this.#open ?? []);
    this.#batches = this.#batches.filter(({ size }) => size > 0);
  }
}

/** Opens a connection that the caller closes. Throws like `openAmqp`. */
export async function connect(cluster: Cluster, vhost: string, signal?: AbortSignal): Promise<AmqpSession> {
  const { openAmqp } = await import('../../amqp/open.ts');
  // The run reports an alarm itself.
  return openAmqp(cluster, { vhost, name: 'rabbitctl (move-messages)', url: cluster.amqpUrl, signal, warn: () => {} });
}
