import { readStoppedMachine } from '../../checks/survey/stopped-machine.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import { CliError } from '../../errors.ts';
import { clusterLock, type LockKind } from '../../runs/lock/lock-kind.ts';
import { lockWhileUp } from '../../runs/lock/part-time-lock.ts';
import { readLockIfUp, readWorkingParentLock } from '../../runs/lock/read-lock.ts';
import { openMachines } from '../../runs/reach/open-run-nodes.ts';
import { ifUnreachable } from '../../runs/reach/unreachable.ts';
import type { RecordedRun } from '../../runs/records/journal.ts';

/** A stopped cluster cannot show a lock. Instead, each machine has a stop record, which starting the cluster removes. */
export const stopLock: LockKind = {
  ...clusterLock,
  read: readLockIfUp,
  readRival: (cluster) => readWorkingParentLock(cluster).catch(ifUnreachable(undefined)),
  open: (run) => lockWhileUp(clusterLock.open(run), async () => false),
  isOpenWithoutLock: async (cluster, recorded) => !(await isRecordGone(cluster, recorded)),
};

/** True if every machine answers and none still has the record of this stop. */
async function isRecordGone(cluster: Cluster, { run, plan, events }: RecordedRun): Promise<boolean> {
  const hasWrittenRecord = events.some((event) => event.event === 'state-done' && event.state === 'remember');
  if (!hasWrittenRecord) return false;
  const { members } = await openMachines(cluster, plan.options, plan.members);
  try {
    const machines = await Promise.all(members.map(readStoppedMachine));
    return machines.every(({ record }) => record?.run !== run);
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    return false;
  }
}
