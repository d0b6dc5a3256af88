import type { Cluster } from '../../cluster/cluster.ts';
import type { LockRecord } from '../../cluster/stored-runs/lock-record.ts';
import { Locked } from '../../errors.ts';
import { mayBeUnreachable } from '../reach/unreachable.ts';
import type { ClusterLock } from './run-lock.ts';

/**
 * The lock of a run whose cluster may be stopped. It is held only while the cluster can store it, and released before
 * the stop, or it would reappear at the next start. The actions without the lock, stopping and starting a service, are
 * safe to repeat.
 */
export function lockWhileUp(lock: ClusterLock, isStale: (held: LockRecord) => Promise<boolean>): ClusterLock {
  let held = false;
  return {
    read: () => lock.read(),
    // Continue without the lock if no node answers, or if the existing lock came with restored data and will be removed
    // at the end.
    take: async (plan, from) => {
      held = await tryIfReachable(lock.take(plan, from)).catch(async (error: unknown) => {
        const existing = error instanceof Locked ? await lock.read() : undefined;
        if (existing !== undefined && (await isStale(existing))) return false;
        throw error;
      });
    },
    announce: async (node, state) => (held ? lock.announce(node, state) : undefined),
    noteUp: (node) => lock.noteUp(node),
    check: async () => {
      if (held) await tryIfReachable(lock.check());
    },
    pause: async () => {
      if (held) await lock.pause();
    },
    // A failed release throws: a cluster must not stop while it stores the lock.
    release: async () => {
      if (held) await lock.release();
      held = false;
    },
    drop: () => lock.drop(),
  };
}

/** Returns whether the request succeeded. A cluster that is unreachable or can no longer write cannot hold a lock. */
async function tryIfReachable(request: Promise<void>): Promise<boolean> {
  try {
    await request;
    return true;
  } catch (error) {
    if (!mayBeUnreachable(error)) throw error;
    return false;
  }
}

/** A lock that does nothing until the first node can store it. Until then, the claim on its machine keeps other runs out. */
export function lockOnceInstalled(lock: ClusterLock, cluster: Cluster): ClusterLock {
  const usable = () => (cluster.awaitsInstall ? undefined : lock);
  return {
    read: async () => usable()?.read(),
    take: async (plan, from) => usable()?.take(plan, from),
    announce: async (node, state) => usable()?.announce(node, state),
    noteUp: (node) => lock.noteUp(node),
    check: async () => usable()?.check(),
    pause: async () => usable()?.pause(),
    release: async () => usable()?.release(),
    drop: () => lock.drop(),
  };
}
