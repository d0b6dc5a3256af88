import { randomBytes } from 'node:crypto';
import type { Policy } from '../api/policies.ts';
import { stopwatch } from '../async/clock.ts';
import { onAbort } from '../async/on-abort.ts';
import { Unavailable } from '../errors.ts';
import { mayMatch } from '../queues/policies.ts';
import { prefetchFor } from './read-queue.ts';
import type { AmqpSession, Delivery } from './session.ts';
import { Wakeup } from './wakeup.ts';

const limits = { 'max-length': 20_000, 'max-length-bytes': 64 * 2 ** 20, 'message-ttl': Number.POSITIVE_INFINITY };

/** The temporary queue that gets the copies of an exchange's messages. */
export class WatchQueue {
  readonly name: string;
  /** The policies and operator policies of the virtual host, which can lower the queue's limits. */
  policies: readonly Policy[] = [];
  /** The messages that waited together in the queue: how many have not arrived, and the bytes and shortest TTL of the others. */
  #backlog = { left: 0, bytes: 0, ttl: Number.POSITIVE_INFINITY, age: stopwatch() };

  /** The name begins like that of the exchange, because permissions usually cover a prefix. */
  constructor(exchange: string) {
    const start = exchange.startsWith('amq.') || Buffer.byteLength(exchange) > 200 ? '' : `${exchange}.`;
    this.name = `${start}rabbitctl-follow.${randomBytes(6).toString('hex')}`;
  }

  /** An exclusive queue ends with its connection, and is never mirrored. For a classic one, these arguments outrank all policies. */
  declare(session: AmqpSession): Promise<void> {
    return session.declare(this.name, 'exclusive', {
      'x-max-length': limits['max-length'],
      'x-max-length-bytes': limits['max-length-bytes'],
      'x-overflow': 'drop-head',
      // No exchange has this name, so the queue discards what it drops.
      'x-dead-letter-exchange': this.name,
      // A federated queue would take messages from its upstream. The plugin skips queues with this argument.
      'x-internal-purpose': 'rabbitctl',
    });
  }

  /**
   * Passes all messages to `receive` and removes them, until the signal. `mayLack` is true if the queue may have dropped
   * others. Throws Unavailable and the errors of the session.
   */
  async read(
    session: AmqpSession,
    signal: AbortSignal,
    receive: (batch: readonly Delivery[], mayLack: boolean) => void,
  ) {
    const wakeup = new Wakeup();
    const arrived: Delivery[] = [];
    let isCancelled = false;
    onAbort(signal, wakeup.fire);
    void session.failed.then(wakeup.fire);
    const consume = (prefetch: number) =>
      session.consume(this.name, { prefetch }, (delivery) => {
        if (delivery === undefined) isCancelled = true;
        else arrived.push(delivery);
        wakeup.fire();
      });
    // The limits of a queue do not count unacknowledged messages, so the prefetch count follows their size.
    let prefetch = prefetchFor(undefined);
    let cancel = await consume(prefetch);
    while (!signal.aborted) {
      if (session.failure) throw session.failure;
      if (isCancelled) throw new Unavailable(`the temporary queue "${this.name}" was deleted`, { reached: true });
      if (arrived.length === 0) {
        await wakeup.wait(500);
        if (arrived.length === 0) this.#mayHaveDropped([], 0, false);
        continue;
      }
      const { ready } = await session.count(this.name);
      const batch = arrived.splice(0);
      session.ack((batch.at(-1) as Delivery).tag, true);
      // A queue also pauses a consumer whose channel is 200 messages behind.
      receive(batch, this.#mayHaveDropped(batch, ready, ready > 0 || batch.length >= Math.min(prefetch, 200) / 2));
      const fitting = prefetchFor(bytesOf(batch) / batch.length);
      if (signal.aborted || (fitting < 2 * prefetch && prefetch < 2 * fitting)) continue;
      const cancelEarlier = cancel;
      [prefetch, cancel] = [fitting, await consume(fitting)];
      await cancelEarlier();
    }
  }

  /** A consumer is not told of dropped messages. So a backlog near one of the queue's limits counts as a possible drop. */
  #mayHaveDropped(batch: readonly Delivery[], ready: number, haveWaited: boolean): boolean {
    const backlog = this.#backlog;
    backlog.left -= batch.length;
    backlog.bytes += bytesOf(batch);
    for (const { properties } of batch)
      backlog.ttl = Math.min(backlog.ttl, Number(properties.expiration ?? backlog.ttl));
    if (backlog.left <= 0 || ready === 0)
      this.#backlog = { left: ready, bytes: 0, ttl: Number.POSITIVE_INFINITY, age: stopwatch() };
    if (!haveWaited) return false;
    const policies = this.policies.filter((policy) => mayMatch(policy, this.name) && mayLimit(policy));
    const limit = (key: keyof typeof limits) =>
      Math.min(limits[key], ...policies.map(({ definition }) => Number(definition?.[key] ?? limits[key])));
    const bytes = Math.max(backlog.bytes, (bytesOf(batch) / batch.length) * (batch.length + ready));
    return (
      batch.length + ready >= limit('max-length') ||
      bytes >= limit('max-length-bytes') / 2 ||
      backlog.age() >= Math.min(backlog.ttl, limit('message-ttl')) / 2
    );
  }
}

const mayLimit = (policy: Policy): boolean => ['all', 'queues', 'classic_queues'].includes(policy['apply-to'] ?? 'all');

const bytesOf = (batch: readonly Delivery[]): number => batch.reduce((sum, { size }) => sum + size, 0);
