import { onAbort } from '../async/on-abort.ts';
import { Interrupted, TimedOut, Unavailable } from '../errors.ts';
import type { MemoryGuard } from './memory-guard.ts';
import type { AmqpSession, Delivery } from './session.ts';
import { Wakeup } from './wakeup.ts';

export interface Chunk {
  readonly deliveries: readonly Delivery[];
  /** For a queue, no consumer is then running, so acknowledging brings no further messages. */
  readonly endsBatch: boolean;
}

const batchSize = 2000;
/** A guarded batch ends early once the broker needs this many bytes to hold it. */
const batchCost = 16 * 2 ** 20;
/** Each needs its own ack. A channel defers those beyond 32 to a quorum queue, and drops them when it closes. */
const consumersPerBatch = 8;
/** Small chunks let the reader work while the broker sends the rest of the batch. */
const chunkSize = 250;
/** A chunk ends early at this size, and a prefetch count aims at it. */
const chunkBytes = 16 * 2 ** 20;
/** The prefetch count while the size of the messages is unknown. */
const probeSize = 16;
/** The connection is not read beyond this backlog. That is a last resort: the broker closes it after 30 s. */
const backlogBytes = 256 * 2 ** 20;
/** In ms without a message: when to ask whether the queue is empty, and when to give up on one that is not. */
const idleAfter = 500;
const stalledAfter = 60_000;

/**
 * Reads a classic or quorum queue, and never takes more messages than wanted: returning one can cost it a delivery.
 * Each batch has its own consumer, whose prefetch count is the size of the batch. With a guard, a batch of large
 * messages has several consumers in turn, so that neither side needs much memory.
 */
export class QueueReader {
  readonly #session: AmqpSession;
  readonly #queue: string;
  readonly #inbox: Inbox;
  readonly #guard: MemoryGuard | undefined;
  /** The last delivery tag of each consumer whose messages are neither removed nor returned. */
  #held: number[] = [];
  /** The guard's estimate for those messages. */
  #heldCost = 0;
  /** The means of the latest messages. */
  #messageCost = 0;
  #messageBytes: number | undefined;

  constructor(session: AmqpSession, queue: string, signal: AbortSignal, guard?: MemoryGuard) {
    this.#session = session;
    this.#queue = queue;
    this.#inbox = new Inbox(session, queue, signal, guard);
    this.#guard = guard;
  }

  /**
   * Yields `count` messages, or fewer if the queue runs empty. `polls` uses basic.get, which is slower but makes no
   * consumer. Throws Interrupted, TimedOut, LowMemory and the errors of the session.
   */
  async *read(count: number, { polls }: { readonly polls: boolean }): AsyncGenerator<Chunk, void> {
    const inbox = this.#inbox;
    while (inbox.received < count) {
      const end = Math.min(count, inbox.received + batchSize);
      await this.#guard?.admit(this.#heldCost, Math.min(batchCost, (end - inbox.received) * this.#messageCost));
      const isEmpty = yield* this.#readBatch(end, polls);
      while (inbox.isFull) yield { deliveries: inbox.take(), endsBatch: false };
      yield { deliveries: inbox.take(), endsBatch: true };
      if (isEmpty) return;
    }
  }

  /** Acknowledges all that was read. Call it only after a chunk that ends a batch. */
  remove(): void {
    for (const tag of this.#held) this.#session.ack(tag, true);
    this.#held = [];
    this.#heldCost = 0;
  }

  /** Acknowledges the deliveries up to this one. Call it after `read` has ended. */
  removeUpTo(last: number): void {
    for (const tag of [...this.#held.filter((held) => held < last), last]) this.#session.ack(tag, true);
    this.#held = this.#held.filter((held) => held > last);
  }

  /** Returns all that was read and not removed. Call it after `read` has ended. */
  async giveBack(): Promise<void> {
    this.#heldCost = 0;
    for (const tag of this.#held.splice(0)) {
      this.#session.requeue(tag, true);
      // A channel that closes drops what it has not yet passed to a quorum queue.
      await this.#session.count(this.#queue);
    }
  }

  /** Returns true if the queue ran empty. */
  async *#readBatch(batchEnd: number, polls: boolean): AsyncGenerator<Chunk, boolean> {
    const [inbox, guard] = [this.#inbox, this.#guard];
    const lastCost = inbox.receivedCost + batchCost;
    for (let turn = 0; turn < consumersPerBatch && inbox.received < batchEnd; turn++) {
      const { received: start, receivedBytes: bytesBefore, receivedCost: costBefore } = inbox;
      const affordable = Math.ceil((lastCost - costBefore) / this.#messageCost);
      if (affordable <= 0) break;
      const end =
        guard === undefined
          ? batchEnd
          : Math.min(batchEnd, start + affordable, start + prefetchFor(this.#messageBytes));
      while (inbox.size > 0) yield { deliveries: inbox.take(), endsBatch: false };
      try {
        yield* polls ? this.#poll(end) : this.#consume(end);
      } finally {
        if (inbox.received > start) this.#held.push(inbox.lastTag);
      }
      if (inbox.received < end) return true;
      this.#messageBytes = (inbox.receivedBytes - bytesBefore) / (end - start);
      this.#heldCost += inbox.receivedCost - costBefore;
      this.#messageCost = (inbox.receivedCost - costBefore) / (end - start);
    }
    return false;
  }

  async *#poll(end: number): AsyncGenerator<Chunk, void> {
    const inbox = this.#inbox;
    while (inbox.received < end) {
      inbox.check();
      if (inbox.isFull) yield { deliveries: inbox.take(), endsBatch: false };
      const delivery = await this.#session.get(this.#queue);
      if (delivery === undefined) return;
      inbox.receive(delivery);
    }
  }

  async *#consume(end: number): AsyncGenerator<Chunk, void> {
    const [session, inbox] = [this.#session, this.#inbox];
    inbox.check();
    const cancel = await session.consume(this.#queue, { prefetch: end - inbox.received }, inbox.receive);
    let isAbandoned = true;
    try {
      let [idle, emptyAnswers] = [0, 0];
      // A quorum queue counts a message as taken before it has sent it, so one answer is not enough.
      while (inbox.received < end && emptyAnswers < 4) {
        if (inbox.isFull || inbox.size >= chunkSize) yield { deliveries: inbox.take(), endsBatch: false };
        if (await inbox.fill(Math.min(end, inbox.received - inbox.size + chunkSize))) [idle, emptyAnswers] = [0, 0];
        else if (await this.#isEmpty()) emptyAnswers++;
        else if (++idle * idleAfter >= stalledAfter) throw stalled(this.#queue);
      }
      isAbandoned = false;
    } finally {
      if (isAbandoned) inbox.discard();
      if (session.failure === undefined) await cancel();
    }
    inbox.check();
  }

  /** The reader is a consumer itself. An answer without one comes from a quorum queue whose leader is gone or slow. */
  async #isEmpty(): Promise<boolean> {
    const { ready, consumers } = await this.#session.count(this.#queue);
    return ready === 0 && consumers > 0;
  }
}

/**
 * Yields a stream's messages from the offset `from` up to its end at the time of the call, `limit` at most. Throws
 * Interrupted and the errors of the session.
 */
export async function* readStream(
  session: AmqpSession,
  stream: string,
  { from, limit, signal }: { readonly from: number | undefined; readonly limit: number; readonly signal: AbortSignal },
): AsyncGenerator<Chunk, void> {
  // A stream's count is a sample. The first message that arrives from now on marks the end instead.
  let end = Number.POSITIVE_INFINITY;
  const at = (offset: unknown, prefetch: number) => ({ prefetch, arguments: { 'x-stream-offset': offset } });
  await session.consume(stream, at('next', 1), (delivery) => {
    if (delivery !== undefined) end = Math.min(end, offsetOf(delivery));
  });
  let inbox = new Inbox(session, stream, signal);
  let prefetch = probeSize;
  const consumeFrom = (offset: number | undefined) =>
    session.consume(
      stream,
      at(offset === undefined ? 'first' : { '!': 'int64', value: offset }, prefetch),
      inbox.receive,
    );
  let cancel = await consumeFrom(from);
  try {
    for (let left = limit; left > 0;) {
      const before = inbox.received;
      // The channel reads the stream itself, so it sends what it has before it answers a request.
      if (!(await inbox.fill(before - inbox.size + Math.min(left, Math.ceil(prefetch / 2)))))
        await session.count(stream);
      const arrived = inbox.take();
      const deliveries = arrived.filter((delivery) => offsetOf(delivery) < end).slice(0, left);
      yield { deliveries, endsBatch: true };
      if (arrived.length === 0 || deliveries.length < arrived.length) return;
      left -= deliveries.length;
      const last = arrived.at(-1) as Delivery;
      const fitting = prefetchFor(arrived.reduce((sum, { size }) => sum + size, 0) / arrived.length);
      if (fitting < 4 * prefetch && prefetch < 4 * fitting) {
        // This removes nothing. It lets the stream send more.
        session.ack(last.tag, true);
      } else if (left > 0) {
        // The prefetch count of a running consumer cannot change.
        inbox.discard();
        await cancel();
        [inbox, prefetch] = [new Inbox(session, stream, signal), fitting];
        cancel = await consumeFrom(offsetOf(last) + 1);
      }
    }
  } finally {
    inbox.discard();
  }
}

export const prefetchFor = (messageBytes: number | undefined): number =>
  messageBytes === undefined ? probeSize : Math.min(batchSize, Math.ceil(chunkBytes / messageBytes));

const offsetOf = ({ properties }: Delivery): number => Number(properties.headers?.['x-stream-offset']);

/** Collects a consumer's deliveries in bounded memory. */
class Inbox {
  received = 0;
  receivedBytes = 0;
  receivedCost = 0;
  lastTag = 0;
  readonly #guard: MemoryGuard | undefined;
  readonly #session: AmqpSession;
  readonly #queue: string;
  readonly #signal: AbortSignal;
  readonly #wakeup = new Wakeup();
  #deliveries: Delivery[] = [];
  #bytes = 0;
  #wanted = 0;
  #wasHeld = false;
  #state: 'open' | 'cancelled' | 'discarding' = 'open';

  constructor(session: AmqpSession, queue: string, signal: AbortSignal, guard?: MemoryGuard) {
    this.#guard = guard;
    this.#session = session;
    this.#queue = queue;
    this.#signal = signal;
    onAbort(signal, this.#wakeup.fire);
    void session.failed.then(this.#wakeup.fire);
  }

  get size(): number {
    return this.#deliveries.length;
  }

  get isFull(): boolean {
    return this.#bytes >= chunkBytes;
  }

  readonly receive = (delivery: Delivery | undefined): void => {
    if (delivery === undefined) this.#state = 'cancelled';
    else {
      this.received++;
      this.receivedBytes += delivery.size;
      this.receivedCost += this.#guard?.costOf(delivery.body.length, delivery.size - delivery.body.length) ?? 0;
      this.lastTag = delivery.tag;
      if (this.#state === 'discarding') return;
      this.#deliveries.push(delivery);
      this.#bytes += delivery.size;
    }
    if (this.#bytes >= backlogBytes) {
      this.#wasHeld = true;
      this.#session.hold(true);
    }
    if (this.isFull || this.received >= this.#wanted || this.#state === 'cancelled') this.#wakeup.fire();
  };

  /** Waits until `received` reaches `wanted`, the inbox is full, or a moment has passed. False if nothing is new. */
  async fill(wanted: number): Promise<boolean> {
    const before = this.received;
    this.#wanted = wanted;
    this.check();
    if (before >= wanted || this.isFull) return true;
    await this.#wakeup.wait(idleAfter);
    this.check();
    return this.received > before;
  }

  /** Takes one chunk: all messages, unless the inbox is full. */
  take(): readonly Delivery[] {
    let [count, bytes] = [0, 0];
    while (count < this.size && bytes < chunkBytes) bytes += (this.#deliveries[count++] as Delivery).size;
    this.#bytes -= bytes;
    this.#session.hold(this.#bytes >= backlogBytes);
    return this.#deliveries.splice(0, count);
  }

  /** Keeps only the tags from now on. */
  discard(): void {
    this.#state = 'discarding';
    while (this.size > 0) this.take();
  }

  /** Throws if no more messages may be read. */
  check(): void {
    if (this.#signal.aborted) throw new Interrupted('interrupted');
    const { failure } = this.#session;
    if (failure instanceof Unavailable && this.#wasHeld)
      throw new Unavailable(failure.message, {
        hint: 'The output was too slow for these messages, and the broker waits only 30 s. Write them to a file.',
        reached: true,
        cause: failure,
      });
    if (failure) throw failure;
    if (this.#state === 'cancelled')
      throw new Unavailable(`queue "${this.#queue}" was deleted, or its node has stopped`, { reached: true });
  }
}

const stalled = (queue: string): TimedOut =>
  new TimedOut(`queue "${queue}" has messages, but delivered none for ${stalledAfter / 1000} s`, {
    hint: 'Another consumer may have a higher priority, or the queue may lack a majority of its members.',
  });
