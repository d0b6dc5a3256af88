import { readStoppedMachine } from '../../checks/survey/stopped-machine.ts';
import type { LockRecord } from '../../cluster/stored-runs/lock-record.ts';
import type { QueryableMember } from '../../cluster/stored-runs/member.ts';
import { CliError } from '../../errors.ts';
import { clusterLock, type LockKind } from '../../runs/lock/lock-kind.ts';
import { lockWhileUp } from '../../runs/lock/part-time-lock.ts';
import { readLockIfUp } from '../../runs/lock/read-lock.ts';

/** No lock that came with restored data keeps a start out, and neither does an upgrade between its hops. */
export const startLock: LockKind = {
  ...clusterLock,
  read: async (cluster) => {
    const seen = await readLockIfUp(cluster);
    const { names, held } = seen;
    if (held === undefined) return seen;
    const members = (await cluster.named(names)).map((node) => ({ name: node.name, node }));
    return { names, held: (await isRestoredLock(held, members)) ? undefined : held };
  },
  readRival: async () => undefined,
  open: (run) => lockWhileUp(clusterLock.open(run), (held) => isRestoredLock(held, run.members)),
  isOpenWithoutLock: async () => true,
};

/**
 * Whether the lock is a stale one from restored data: it belongs to a backup run that began before a machine's
 * restore. A cold backup copies a node while holding the lock, so the restored data contains it.
 */
export async function isRestoredLock(
  { kind, started }: LockRecord,
  members: readonly QueryableMember[],
): Promise<boolean> {
  if (kind !== 'backup') return false;
  const marks = await Promise.all(
    members.map(async (member) => {
      try {
        const { restored, restoredAt = Infinity } = await readStoppedMachine(member);
        return restored && Date.parse(started) < restoredAt;
      } catch (error) {
        if (!(error instanceof CliError)) throw error;
        return false;
      }
    }),
  );
  return marks.includes(true);
}
