// Sends one message through one node, for each type of queue.

import { randomUUID } from 'node:crypto';
import { type AmqpOptions, openAmqp } from '../../amqp/open.ts';
import type { AmqpSession } from '../../amqp/session.ts';
import { stopwatch } from '../../async/clock.ts';
import { onAbort } from '../../async/on-abort.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import { asUnknown, CheckFailed, type CliError, TimedOut } from '../../errors.ts';

export type Step = 'connect' | 'declare' | 'publish' | 'consume';

export interface Trip {
  /** Undefined for an address that may lead to any node. */
  readonly node: string | undefined;
  readonly type: string;
  /** The ms of each step that succeeded. */
  readonly times: Partial<Record<Step, number>>;
  readonly failure?: { readonly step: Step; readonly error: CliError };
}

export interface Probe {
  readonly cluster: Cluster;
  readonly id: string;
  readonly vhost: string;
  readonly signal: AbortSignal;
  /** Receives each connection. The caller closes them. */
  readonly sessions: AmqpSession[];
}

export type Entrance = Pick<AmqpOptions, 'through' | 'url'>;

export class Blocked extends CheckFailed {}

/** Each type has its own connection, so that a failure does not hide the other results. Ends with the probe's signal. */
export function tripsThrough(probe: Probe, entrance: Entrance, at: number, types: readonly string[]): Promise<Trip[]> {
  const { cluster, id, vhost, signal, sessions } = probe;
  let claimed: Promise<void> | undefined;
  const trip = async (type: string): Promise<Trip> => {
    const result = { node: entrance.through?.name, type, times: {} as Trip['times'] };
    const queue = `${id}.${at}.${type}`;
    const alarm = new AbortController();
    let step: Step = 'connect';
    const timed = async <T>(name: Step, work: () => Promise<T>): Promise<T> => {
      step = name;
      const elapsed = stopwatch();
      const value = await unlessAborted(signal, () => unlessAborted(alarm.signal, work));
      result.times[name] = Math.round(elapsed());
      return value;
    };
    try {
      const session = await timed('connect', async () => {
        const onBlocked = (reason: string) => alarm.abort(new Blocked(`an alarm blocks publishers (${reason})`));
        // Only a failed heartbeat tells the broker that a blocked connection has gone.
        const options = { vhost, signal, onBlocked, heartbeat: 5, name: 'rabbitctl (health --probe)', warn: () => {} };
        const opened = await openAmqp(cluster, { ...entrance, ...options });
        if (signal.aborted) opened.destroy();
        else sessions.push(opened);
        return opened;
      });
      await timed('declare', async () => {
        // This queue ends with its connection, and so tells other probes whether this one still runs.
        claimed ??= session.declare(`${id}.${at}.running`, 'exclusive');
        await claimed;
        signal.throwIfAborted();
        await session.declare(queue, type);
      });
      const body = Buffer.from(randomUUID());
      await timed('publish', () => publish(session, queue, body));
      await timed('consume', () => consume(session, queue, type, body));
      return result;
    } catch (error) {
      asUnknown(error);
      return { ...result, failure: { step, error: error as CliError } };
    }
  };
  return Promise.all(types.map(trip));
}

async function publish(session: AmqpSession, queue: string, body: Buffer): Promise<void> {
  const outcome = await session.publish({ exchange: '', routingKey: queue, properties: { delivery_mode: 2 }, body });
  if (outcome === 'confirmed') return;
  const problem = outcome === 'unroutable' ? 'the message reached no queue' : 'the queue refused the message';
  throw session.failure ?? new CheckFailed(problem);
}

async function consume(session: AmqpSession, queue: string, type: string, body: Buffer): Promise<void> {
  const options = { prefetch: 1, arguments: type === 'stream' ? { 'x-stream-offset': 'first' } : {} };
  const received = await new Promise<Buffer | undefined>((resolve, reject) => {
    session.consume(queue, options, (delivery) => resolve(delivery?.body)).catch(reject);
    session.failed.then(() => reject(session.failure));
  });
  if (received === undefined) throw new CheckFailed('the broker cancelled the consumer');
  if (!received.equals(body)) throw new CheckFailed('the queue delivered another message than the one that was sent');
}

/** Abandons the work at the signal, and throws its reason. Ctrl-C becomes a failure too, so that the clean-up follows. */
export function unlessAborted<T>(signal: AbortSignal, work: () => Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    const stop = () =>
      reject(
        signal.reason instanceof TimedOut || signal.reason instanceof Blocked
          ? signal.reason
          : new CheckFailed('interrupted'),
      );
    if (signal.aborted) return stop();
    onAbort(signal, stop);
    work().then(resolve, reject);
  });
}
