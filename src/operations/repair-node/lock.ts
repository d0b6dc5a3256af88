import { clusterParameters, isDeadHere, isStoppedByRun } from '../../cluster/runs/lock-record.js';
import { stopsCluster } from '../../cluster/runs/run-kind.js';
import { lockIn } from '../../runs/lock/lock-kind.js';

/** A paused run may be unable to go on or back until a node is repaired, so the repair borrows its lock. */
export const repairLock = lockIn(clusterParameters, (held, { nodes: [name = ''] = [] }) => {
  // A partition can keep a pause out of the lock. During an outage, the lock in the cluster is only an old copy.
  const isIdle = held.paused || (isDeadHere(held) && !stopsCluster(held.kind));
  // The members of a repair's lock are all but its node.
  const isOwnNode = held.kind === 'repair-node' ? !held.members.includes(name) : isStoppedByRun(held, name);
  return isIdle && !isOwnNode && held.beside === undefined;
});
