// Publishing does not renew the lease of a queue (`x-expires`, or the policy key `expires`). A passive declaration
// renews that of a classic queue. A quorum queue needs a fetch or a consumer, and those mark or reorder messages.
import { systemClock } from '../async/clock.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { CliError } from '../errors.ts';
import { openAmqp } from './open.ts';
import type { AmqpSession, SessionOptions } from './session.ts';

export interface LeasedQueue {
  readonly name: string;
  readonly type: string;
  /** In ms; infinity without a lease. */
  readonly expires: number;
}

interface LeaseOptions extends Pick<SessionOptions, 'vhost' | 'warn'> {
  readonly url?: string | undefined;
}

/** In ms. */
const [shortestPause, longestPause, patience] = [100, 60_000, 10_000];

/**
 * Renews the leases of the classic queues before, during and after `work`, also if that throws. It has its own
 * connection, because an alarm blocks one that publishes, and a refusal ends it. A failed renewal is a warning.
 */
export async function keepingLeases<T>(
  cluster: Cluster,
  queues: readonly LeasedQueue[],
  options: LeaseOptions,
  work: () => Promise<T>,
): Promise<T> {
  const leased = queues.filter(({ type, expires }) => type === 'classic' && Number.isFinite(expires));
  if (leased.length === 0) return work();
  const warned = new Set<string>();
  let session: AmqpSession | undefined;
  const renew = async (queue: string) => {
    if (session === undefined || session.failure) {
      await session?.close();
      session = undefined;
      session = await openAmqp(cluster, { ...options, name: 'rabbitctl (leases)' });
    }
    const timer = setTimeout(() => session?.close(), patience);
    await session.count(queue).finally(() => clearTimeout(timer));
  };
  const renewAll = async () => {
    for (const { name, expires } of leased) {
      await renew(name).catch((error: unknown) => {
        if (!(error instanceof CliError)) throw error;
        if (warned.has(name)) return;
        warned.add(name);
        options.warn(
          `the x-expires timer of queue "${name}" could not be restarted: ${error.message}\nThe queue is deleted with its messages unless a client declares or consumes it every ${expires / 1000} s.`,
        );
      });
    }
  };
  const pause = Math.max(shortestPause, Math.min(longestPause, ...leased.map(({ expires }) => expires / 3)));
  await renewAll();
  let round: Promise<void> | undefined;
  const stop = systemClock.every(pause, () => {
    round ??= renewAll().then(() => {
      round = undefined;
    });
  });
  try {
    return await work();
  } finally {
    stop();
    await round;
    await renewAll();
    await session?.close();
  }
}
