import { CliError } from '../../errors.js';
import type { LockRecord } from '../lock-record.js';
import type { QueryableMember } from '../member.js';
import { readStoppedMachine } from './stopped-machine.js';

/**
 * Whether the lock is a stale one from restored data: it belongs to a backup run, and a machine has the restore marker
 * file. A cold backup copies a node while holding the lock, so the restored data contains it.
 */
export async function isRestoredLock({ kind }: LockRecord, members: readonly QueryableMember[]): Promise<boolean> {
  if (kind !== 'backup') return false;
  const marks = await Promise.all(
    members.map(async (member) => {
      try {
        return (await readStoppedMachine(member)).restored;
      } catch (error) {
        if (!(error instanceof CliError)) throw error;
        return false;
      }
    }),
  );
  return marks.includes(true);
}
