import { deleteGlobalParameter } from '../../api/global-parameters.js';
import { CliError } from '../../errors.js';
import type { Engine } from '../engine.js';
import { lockParameter, planParameter } from '../lock-record.js';
import { lockedBy } from '../run-lock.js';
import { isRestoredLock } from './restored-lock.js';

/**
 * Removes the lock that an interrupted stop-cluster left in the data. The cluster runs again, so that run cannot be
 * resumed. Warns on failure.
 */
export async function removeStaleLock({ run, lock, cluster, members, emit }: Engine): Promise<void> {
  try {
    const held = await lock.read();
    // It may also be this run's lock, if the cluster stored it but could not confirm the write.
    if (held === undefined) return;
    if (held.kind !== 'stop-cluster' && held.run !== run && !(await isRestoredLock(held, members))) return;
    await deleteGlobalParameter(cluster.api, lockParameter);
    await deleteGlobalParameter(cluster.api, planParameter);
    emit({ event: 'note', message: `removed a stale lock: ${lockedBy(held).message}` });
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    emit({
      event: 'warning',
      message: `the cluster could not be checked for a stale lock: ${error.message}`,
    });
  }
}
