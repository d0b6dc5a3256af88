import type { Clock } from '../../async/clock.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import {
  clusterParameters,
  type LockParameters,
  type LockRecord,
  parentParameters,
} from '../../cluster/stored-runs/lock-record.ts';
import type { Member } from '../../cluster/stored-runs/member.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import type { RecordedRun } from '../records/journal.ts';
import type { Plan } from '../records/plan.ts';
import { type LockSnapshot, readClusterLock, readStoredPlan, readWorkingParentLock } from './read-lock.ts';
import { type ClusterLock, RunLock } from './run-lock.ts';

/** Where the runs of an operation keep their lock and their plan, and which other runs keep them out. */
export interface LockKind {
  /** Reads the lock that such a run takes. A run of another operation may hold it. Throws API errors. */
  readonly read: (cluster: Cluster) => Promise<LockSnapshot>;
  /** Returns another lock that also keeps a new run out. */
  readonly readRival: (cluster: Cluster) => Promise<LockRecord | undefined>;
  /** True if a run with these options may borrow the lock from this holder. */
  readonly worksBeside?: ((held: LockRecord, options: RunOptions) => boolean) | undefined;
  /** Reads the plan of the holder, for a process without the journal. */
  readonly readPlan: (cluster: Cluster, held: LockRecord) => Promise<Plan>;
  /** Creates the lock of one run, without taking it. */
  readonly open: (run: LockedRun) => ClusterLock;
  /** Whether a run is still open although the cluster shows no lock. Default: only if it died while releasing it. */
  readonly isOpenWithoutLock?: (cluster: Cluster, recorded: RecordedRun) => Promise<boolean>;
}

export interface LockedRun {
  readonly cluster: Cluster;
  readonly members: readonly Member[];
  readonly plan: Plan;
  readonly record: Omit<LockRecord, 'beat' | 'heartbeat' | 'paused'>;
  readonly clock: Clock;
  readonly isApart?: (name: string) => boolean;
}

/** A lock in these global parameters, for the whole run. */
export const lockIn = (parameters: LockParameters, worksBeside?: LockKind['worksBeside']): LockKind => ({
  worksBeside,
  read: (cluster) => readClusterLock(cluster, parameters),
  readRival: readWorkingParentLock,
  readPlan: (cluster, held) => readStoredPlan(cluster, held, parameters),
  open: ({ cluster, members, plan, record, clock, isApart }) => {
    // Without node turns no node goes down, and one address, such as a load balancer's, is enough.
    const asked = plan.nodes.length > 0 ? members : members.map(({ name }) => ({ name, node: cluster }));
    return new RunLock(asked, record, clock, parameters, {
      isApart,
      worksBeside: (held) => worksBeside?.(held, plan.options) === true,
    });
  },
});

/** The usual lock: one run at a time in a cluster. */
export const clusterLock = lockIn(clusterParameters);

/** The lock of a run that consists of other runs. Its parts may stop any node. */
export const parentLock: LockKind = {
  ...lockIn(parentParameters),
  readRival: async (cluster) => (await readClusterLock(cluster)).held,
  open: ({ members, record, clock }) => new RunLock(members, record, clock, parentParameters),
};

/** Returns the lock that keeps a new run out, if any. Throws API errors. */
export async function readBlockingLock(
  cluster: Cluster,
  lock: LockKind,
  options?: RunOptions,
): Promise<LockRecord | undefined> {
  const { held } = await lock.read(cluster);
  return held === undefined || (options && lock.worksBeside?.(held, options)) ? lock.readRival(cluster) : held;
}
