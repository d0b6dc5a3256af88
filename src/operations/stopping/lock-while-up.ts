import { Locked } from '../../errors.js';
import type { LockRecord } from '../lock-record.js';
import type { ClusterLock, RunLock } from '../run-lock.js';
import { isSilence } from './is-silence.js';

/**
 * The lock of a run whose cluster may be stopped. It is held only while the cluster can store it, and released before
 * the stop, or it would reappear at the next start. The actions without the lock, stopping and starting a service, are
 * safe to repeat.
 */
export function lockWhileUp(lock: RunLock, isOfNobody: (held: LockRecord) => Promise<boolean>): ClusterLock {
  let held = false;
  return {
    read: () => lock.read(),
    // Continue without the lock if no node answers, or if the existing lock came with restored data and will be removed
    // at the end.
    take: async (plan, from) => {
      held = await unlessSilent(lock.take(plan, from)).catch(async (error: unknown) => {
        const other = error instanceof Locked ? await lock.read() : undefined;
        if (other !== undefined && (await isOfNobody(other))) return false;
        throw error;
      });
    },
    announce: async (node, state) => (held ? lock.announce(node, state) : undefined),
    noteUp: (node) => lock.noteUp(node),
    check: async () => {
      if (held) await unlessSilent(lock.check());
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
async function unlessSilent(asked: Promise<void>): Promise<boolean> {
  try {
    await asked;
    return true;
  } catch (error) {
    if (!isSilence(error)) throw error;
    return false;
  }
}
