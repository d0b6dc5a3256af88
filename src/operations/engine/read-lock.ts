import { commandToType } from '../../advice.js';
import { getGlobalParameter } from '../../api/parameters.js';
import type { Cluster } from '../../cluster/cluster.js';
import { type LockRecord, lockParameter, lockRecordOf } from '../../cluster/lock/lock-record.js';
import { mayBeStopped, type RunKind } from '../../cluster/lock/run-kind.js';
import { Unavailable } from '../../errors.js';
import { discoverMembers } from '../stopping/discover-members.js';
import { isRestoredLock } from '../stopping/lock.js';
import { mayBeUnreachable } from '../stopping/unreachable.js';

/** The cluster's members and its lock, if held. */
export interface LockSnapshot {
  readonly names: readonly string[];
  readonly held: LockRecord | undefined;
}

/**
 * Reads the cluster lock. If the operation allows a stopped cluster and no node answers, reports no lock. Otherwise
 * throws API errors.
 */
export async function readClusterLock(cluster: Cluster, kind: RunKind): Promise<LockSnapshot> {
  if (cluster.awaitsInstall) return { names: cluster.nodes.map(({ name }) => name), held: undefined };
  if (!mayBeStopped(kind)) {
    const [value, members] = await Promise.all([
      getGlobalParameter(cluster.api, lockParameter),
      cluster.members(),
    ]).catch(rethrowWithStartHint);
    const names = members.map(({ name }) => name);
    return { names, held: lockRecordOf(value, names) };
  }
  const names = await discoverMembers(cluster);
  try {
    const held = lockRecordOf(await getGlobalParameter(cluster.api, lockParameter), names);
    if (kind !== 'start-cluster' || held?.kind !== 'backup') return { names, held };
    const members = (await cluster.named(names)).map((node) => ({ name: node.name, node }));
    return { names, held: (await isRestoredLock(held, members)) ? undefined : held };
  } catch (error) {
    if (!mayBeUnreachable(error)) throw error;
    return { names, held: undefined };
  }
}

/** If all nodes are down, the lock cannot be read: adds a hint to start them. */
function rethrowWithStartHint(error: unknown): never {
  if (!(error instanceof Unavailable)) throw error;
  const { message, hint, node, reached } = error;
  const startHint = `If all nodes are down, start them before you retry: ${commandToType('start-cluster')}`;
  throw new Unavailable(message, {
    ...{ hint: hint === undefined ? startHint : `${hint}\n${startHint}`, reached, cause: error },
    ...(node !== undefined && { node }),
  });
}
