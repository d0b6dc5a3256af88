import type { Cluster } from '../../cluster/cluster.ts';
import { CheckFailed } from '../../errors.ts';
import type { LockKind } from '../../runs/lock/lock-kind.ts';
import { OutageLock, readOutageLock, readOutagePlan } from '../../runs/lock/outage-lock.ts';
import { type ClusterLock, lockedBy } from '../../runs/lock/run-lock.ts';

/** A cluster without a majority cannot store a lock, so the survivor's machine has it for the whole run. */
export const survivorLock: LockKind = {
  read: async (cluster) => ({
    names: cluster.nodes.map(({ name }) => name),
    held: await readOutageLock(machinesOf(cluster)),
  }),
  // A run that the loss has interrupted may be unable to release its lock until this one has ended.
  readRival: async () => undefined,
  readPlan: async (cluster, { run }) => {
    const plan = await readOutagePlan(machinesOf(cluster), run);
    if (plan !== undefined) return plan;
    throw new CheckFailed(`the plan of run ${run} cannot be read`, {
      hint: 'Try again, or use the machine that began the run.',
    });
  },
  open: ({ members, record, clock }) => {
    const take: ClusterLock['take'] = async (plan) => {
      const held = await readOutageLock(members);
      if (held !== undefined) throw lockedBy(held);
      await lock.moveToMachines(plan);
    };
    const lock: OutageLock = new OutageLock({ ...notInCluster, take }, members, record, clock);
    return lock;
  },
};

const machinesOf = ({ nodes }: Cluster) => nodes.map((node) => ({ name: node.name, node }));

const nothing = async () => undefined;

const notInCluster: Omit<ClusterLock, 'take'> = {
  read: nothing,
  announce: nothing,
  check: nothing,
  pause: nothing,
  release: nothing,
  noteUp: () => {},
  drop: () => {},
};
