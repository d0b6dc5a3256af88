import { setTimeout } from 'node:timers/promises';
import { stopwatch } from '../async/clock.ts';
import { TimedOut } from '../errors.ts';
import type { QueueFacts } from '../queues/rules/queue-facts.ts';
import { hasSingleConsumer } from '../queues/single-consumer.ts';
import { hasFeature } from '../versions/capabilities.ts';
import { LowMemory, type MemoryGuard } from './memory-guard.ts';
import { type Chunk, prefetchFor, QueueReader } from './read-queue.ts';
import type { AmqpSession, Delivery } from './session.ts';

interface Wanted {
  readonly missing: number;
  /** The messages that were read and stay in the queue. */
  readonly skipped: number;
}

/** At most this many further messages are read only to keep the order of a quorum queue. */
const mostReadForOrder = 50_000;
/** In ms. */
const defaultConsumerTimeout = 30 * 60_000;

/** Reads the head of a queue, holds what it does not remove, and gives that back in its order. */
export class HeldMessages {
  /** The messages that were read on their last delivery. */
  atLimit = 0;
  readonly #session: AmqpSession;
  readonly #queue: QueueFacts;
  readonly #guard: MemoryGuard;
  readonly #reader: QueueReader;
  readonly #version: string;
  #sinceStart = stopwatch();
  /** The held delivery tags of each consumer. */
  #batches: Set<number>[] = [];
  #open: AsyncGenerator<Chunk, void> | undefined;
  #read = 0;
  #bytes = 0;
  /** The guard's estimates for all held messages, and for the latest one. */
  #cost = 0;
  #lastCost = 0;
  #endsRedelivered = false;

  constructor(session: AmqpSession, queue: QueueFacts, guard: MemoryGuard, signal: AbortSignal, version: string) {
    this.#version = version;
    this.#session = session;
    this.#queue = queue;
    this.#guard = guard;
    this.#reader = new QueueReader(session, queue.name, signal);
  }

  /** The messages that were read. */
  get count(): number {
    return this.#read;
  }

  /**
   * Yields messages until `count` are read. It fetches only the missing number at a time, and more once it has had to
   * pass many others. Throws like `QueueReader.read`.
   */
  async *read(count: number, wanted: () => Wanted): AsyncGenerator<Delivery> {
    for await (const { deliveries } of this.chunks(count, wanted)) yield* deliveries;
  }

  /** Like `read`, at less cost for each message. */
  async *chunks(count: number, wanted: () => Wanted): AsyncGenerator<Chunk> {
    while (this.#read < count) {
      const { missing, skipped } = wanted();
      const mean = this.#read > 0 ? this.#bytes / this.#read : this.#guard.messageBytes;
      const size = Math.min(count - this.#read, prefetchFor(mean), Math.max(missing, Math.floor(skipped / 4)));
      if (this.#read === 0) this.#sinceStart = stopwatch();
      this.#checkTime();
      await this.#guard.admit(this.#cost, size * this.#lastCost);
      const end = this.#read + size;
      const open = this.#readBatch(end);
      this.#open = open;
      // `for await` would abandon the batch if the caller stops early.
      for (let chunk = await open.next(); !chunk.done; chunk = await open.next()) yield chunk.value;
      if (this.#read < end) return;
    }
  }

  /** With `rejects`, the queue dead-letters the message. */
  remove({ tag, size, body }: Delivery, rejects = false): void {
    if (rejects) this.#session.reject(tag);
    else this.#session.ack(tag);
    this.#batches.findLast((tags) => tags.has(tag))?.delete(tag);
    this.#cost -= this.#guard.costOf(body.length, size - body.length);
  }

  /**
   * A quorum queue puts returned messages behind those that were returned earlier, and without a delivery limit behind
   * all others. So this holds the rest too where needed. False if the order may change. Throws like `read`.
   */
  async secureOrder({ maySpendDeliveries }: { readonly maySpendDeliveries: boolean }): Promise<boolean> {
    await this.#endBatch();
    const { name, type, deliveryLimit } = this.#queue;
    if (type !== 'quorum' || this.#batches.length === 0) return true;
    if (!this.#endsRedelivered && (deliveryLimit !== undefined || this.#batches.length === 1)) return true;
    const { ready } = await this.#session.count(name);
    if (ready === 0) return true;
    const costsDeliveries = deliveryLimit !== undefined && hasFeature(this.#version, 'requeue_counts_as_delivery');
    if (!maySpendDeliveries && (costsDeliveries || ready > mostReadForOrder)) return false;
    if (await this.#guard.risk(ready)) return false;
    // With a delivery limit, the messages that were never delivered stay behind the returned ones anyway.
    const isDone = () => deliveryLimit !== undefined && !this.#endsRedelivered;
    try {
      for await (const { endsBatch } of this.chunks(this.#read + ready, () => ({ missing: ready, skipped: 0 })))
        if (endsBatch && isDone()) break;
      return true;
    } catch (error) {
      if (error instanceof LowMemory) return false;
      throw error;
    }
  }

  /** Returns the held messages, and resolves like the `close` of the session. Since 4.3 only that uses up a delivery. */
  async giveBack(): Promise<boolean> {
    try {
      await this.#requeue();
    } catch (error) {
      // The broker returns the messages of a session that has ended.
      if (this.#session.failure === undefined) {
        await this.#session.close();
        throw error;
      }
    }
    return this.#session.close();
  }

  async #requeue(): Promise<void> {
    const session = this.#session;
    const { name, type, deliveryLimit } = this.#queue;
    await this.#open?.return();
    let { ready, consumers } = await session.count(name);
    // Only the close puts them in front of the unread ones.
    if (type === 'quorum' && deliveryLimit === undefined && ready > 0) return;
    // One nack for the messages of several consumers would reach a quorum queue in any order.
    const shuffles = deliveryLimit !== undefined && hasFeature(this.#version, 'quorum_shuffles_large_nacks');
    const nacks = (type === 'quorum' ? this.#batches : []).flatMap((tags) =>
      slices([...tags], shuffles ? 32 : tags.size).map((slice) => ({ last: slice.at(-1) ?? 0, size: slice.length })),
    );
    let patience = 100;
    const awaitReady = async () => {
      // If other consumers take the messages, the count is never reached, and the order does not matter.
      for (let most = 0; ; await setTimeout(20)) {
        const now = (await session.count(name)).ready;
        if (patience > 0) patience = now > most || now >= ready ? 100 : patience - 1;
        if (now >= ready || patience === 0) return;
        most = Math.max(most, now);
      }
    };
    // A channel mixes the nacks that it has to defer, which are those beyond 32.
    for (const round of slices(nacks, shuffles ? 16 : 1)) {
      for (const { last, size } of round) {
        session.requeue(last, true);
        ready += size;
      }
      await awaitReady();
    }
    session.requeue(0, true);
    // A classic queue answers before it has requeued, so the next search would miss messages.
    if (type === 'classic') ready += this.#batches.reduce((sum, { size }) => sum + size, 0);
    // A channel that closes drops what it has not yet passed to a quorum queue.
    await (type === 'classic' && consumers > 0 ? session.count(name) : awaitReady());
  }

  /** Since 4.3, a quorum queue takes overdue messages back in silence, and would deliver them to this reader again. */
  #checkTime(): void {
    const { name, type, consumerTimeout } = this.#queue;
    const timeout = consumerTimeout === Number.POSITIVE_INFINITY ? defaultConsumerTimeout : consumerTimeout;
    const isSilent = type === 'quorum' && hasFeature(this.#version, 'consumer_timeout_only_of_quorum');
    if (isSilent && this.#cost > 0 && this.#sinceStart() > timeout * 0.8)
      throw new TimedOut(`queue "${name}" lets a reader hold its messages for only ${timeout / 1000} s`, {
        hint: 'Raise consumer-timeout in its policy, or x-consumer-timeout with change-queue.',
      });
  }

  async *#readBatch(end: number): AsyncGenerator<Chunk, void> {
    const { type, definition, deliveryLimit = Number.POSITIVE_INFINITY } = this.#queue;
    // An auto-delete queue vanishes when its last consumer leaves, and a second single consumer gets nothing.
    const polls = type === 'classic' && (definition.auto_delete === true || hasSingleConsumer(definition));
    const tags = new Set<number>();
    this.#batches.push(tags);
    for await (const chunk of this.#reader.read(end, { polls })) {
      for (const { tag, size, body, redelivered, properties } of chunk.deliveries) {
        tags.add(tag);
        this.#read++;
        this.#bytes += size;
        this.#lastCost = this.#guard.costOf(body.length, size - body.length);
        this.#cost += this.#lastCost;
        this.#endsRedelivered = redelivered;
        // A first delivery has no count, so a header of that name is the publisher's.
        if ((redelivered ? Number(properties.headers?.['x-delivery-count'] ?? 0) : 0) >= deliveryLimit) this.atLimit++;
      }
      yield chunk;
    }
  }

  async #endBatch(): Promise<void> {
    for await (const _ of this.#open ?? []);
    this.#batches = this.#batches.filter(({ size }) => size > 0);
  }
}

const slices = <T>(items: readonly T[], size: number): readonly (readonly T[])[] =>
  Array.from({ length: items.length && Math.ceil(items.length / size) }, (_, at) =>
    items.slice(at * size, (at + 1) * size),
  );

export const disorderText = (queue: string): string =>
  `only a part of quorum queue ${queue} was read, which may have changed the order of its messages`;
