import { CliError } from '../../errors.js';
import type { LockRecord } from '../lock-record.js';
import type { AskedMember } from '../member.js';
import { stoppedMachine } from './stopped-machine.js';

/**
 * Whether the lock is a stale one from restored data: it belongs to a backup run, and a machine has the restore marker
 * file. A cold backup copies a node while holding the lock, so the restored data contains it.
 */
export async function isRestoredLock({ kind }: LockRecord, members: readonly AskedMember[]): Promise<boolean> {
  if (kind !== 'backup') return false;
  const marks = await Promise.all(
    members.map(async (member) => {
      try {
        return (await stoppedMachine(member)).restored;
      } catch (error) {
        if (!(error instanceof CliError)) throw error;
        return false;
      }
    }),
  );
  return marks.includes(true);
}
