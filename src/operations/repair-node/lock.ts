import { clusterParameters, isDeadHere, isStoppedByRun } from '../../cluster/stored-runs/lock-record.ts';
import { stopsCluster } from '../../cluster/stored-runs/run-kind.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { lockIn } from '../../runs/lock/lock-kind.ts';

/** A paused run may be unable to go on or back until a node is repaired, so the repair borrows its lock. */
export const repairLock = lockIn(clusterParameters, (held, { nodes: [name = ''] = [], repair }: RunOptions) => {
  // A partition can keep a pause out of the lock. During an outage, the lock in the cluster is only an old copy.
  const isIdle = held.paused || (isDeadHere(held) && !stopsCluster(held.kind));
  // Around a stop, a node that has a partition has its packages and data in order.
  const isOnlySplit = repair?.remedy === 'restart' && ['stop', 'stop-app', 'await-boot'].includes(held.state ?? '');
  // The members of a repair's lock are all but its node.
  const isOwnNode =
    held.kind === 'repair-node' ? !held.members.includes(name) : isStoppedByRun(held, name) && !isOnlySplit;
  return isIdle && !isOwnNode && held.beside === undefined;
});
