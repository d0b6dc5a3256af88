import { runParameters } from '../../cluster/stored-runs/lock-record.ts';
import { DataError } from '../../errors.ts';
import type { Engine } from '../engine/engine.ts';

/** A check of the lock is good for this many ms. Another machine takes a run over only after 25 s without a heartbeat. */
const validMs = 5000;

/** The lock verifies its own writes, and some of them follow its release. */
const lockPaths: ReadonlySet<string> = new Set([...runParameters].map((name) => `global-parameters/${name}`));

/**
 * Runs the steps of a run. Meanwhile an HTTP write leaves this process only if the lock was checked recently, and after
 * the last write that failed. That includes each attempt of a failover or a retry. The write throws what the check throws.
 */
export async function asLockHolder<T>(
  { cluster: { writeGate: gate }, lock, clock }: Pick<Engine, 'cluster' | 'lock' | 'clock'>,
  steps: () => Promise<T>,
): Promise<T> {
  if (gate === undefined) return steps();
  let check: { readonly at: number; readonly passed: Promise<void> } | undefined;
  const recentCheck = () => {
    if (check === undefined || Math.abs(clock.now() - check.at) >= validMs)
      check = { at: clock.now(), passed: lock.check() };
    return check.passed;
  };
  const outer = gate.guard;
  gate.guard = async (path, send) => {
    if (lockPaths.has(path)) return send();
    try {
      await recentCheck();
      // The answer may have been delayed, or this machine suspended.
      await recentCheck();
      return await send();
    } catch (error) {
      // A refusal shows that the connection works.
      if (!(error instanceof DataError)) check = undefined;
      throw error;
    }
  };
  try {
    return await steps();
  } finally {
    gate.guard = outer;
  }
}
