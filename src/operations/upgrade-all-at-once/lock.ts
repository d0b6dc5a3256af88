import { getGlobalParameter } from '../../api/parameters.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import { memberNames } from '../../cluster/discovery.ts';
import { lockParameter, lockRecordOf } from '../../cluster/stored-runs/lock-record.ts';
import { CliError } from '../../errors.ts';
import { clusterLock, type LockKind } from '../../runs/lock/lock-kind.ts';
import { OutageLock, readOutageLock, readOutagePlan } from '../../runs/lock/outage-lock.ts';
import { type LockSnapshot, readParentLock, readStoredPlan, rethrowWithStartHint } from '../../runs/lock/read-lock.ts';
import { discoverMembers } from '../../runs/reach/open-run-nodes.ts';
import { mayBeUnreachable } from '../../runs/reach/unreachable.ts';

/** The lock is in the cluster while that serves, and on the machines during the outage. */
export const lockAroundOutage: LockKind = {
  read: readLockAroundOutage,
  readRival: readParentLock,
  readPlan: async (cluster, held) => {
    const members = (await cluster.named(held.members)).map((node) => ({ name: node.name, node }));
    return (await readOutagePlan(members, held.run)) ?? readStoredPlan(cluster, held);
  },
  open: (run) => new OutageLock(clusterLock.open(run), run.members, run.record, run.clock),
};

/** During an outage the machines have the current lock. Their files do not count if the cluster has no such run. */
async function readLockAroundOutage(cluster: Cluster): Promise<LockSnapshot> {
  const onMachines = async (names: readonly string[]) =>
    readOutageLock((await cluster.named(names)).map((node) => ({ name: node.name, node })));
  let seen: LockSnapshot;
  try {
    const [value, names] = await Promise.all([
      getGlobalParameter(cluster.api, lockParameter),
      memberNames(cluster.api),
    ]).catch((error) => rethrowWithStartHint(cluster, error));
    seen = { names, held: lockRecordOf(value, names) };
  } catch (error) {
    if (!mayBeUnreachable(error)) throw error;
    const held = await discoverMembers(cluster)
      .then(({ names }) => onMachines(names))
      .catch((failure: unknown) => {
        // Without access to the machines, the cluster's own failure is the one to report.
        throw failure instanceof CliError ? error : failure;
      });
    if (held === undefined) throw error;
    return { names: held.members, held };
  }
  if (seen.held?.kind !== 'upgrade-all-at-once') return seen;
  const held = await onMachines(seen.names);
  return held?.run === seen.held.run ? { ...seen, held } : seen;
}
