import { listQueues } from '../../api/queues.js';
import { isSyncing } from '../../checks/mirrors.js';
import type { QueryableMember } from '../member.js';

/** Names of the classic queues with an unsynchronised mirror on a node (before 4.0). */
export interface UnsyncedMirrors {
  readonly syncing: readonly string[];
  /** Queues whose policy requires manual synchronisation. */
  readonly manual: readonly string[];
}

/** Returns the node's unsynchronised mirrors, according to `via`. Throws API errors. */
export async function listUnsyncedMirrors(node: string, via: QueryableMember): Promise<UnsyncedMirrors> {
  const queues = await listQueues(via.node.api, undefined, [
    'type',
    'state',
    'slave_nodes',
    'synchronised_slave_nodes',
    'sync_messages',
  ]);
  const includesNode = (list: unknown) => Array.isArray(list) && list.includes(node);
  const unsynced = queues.filter(
    (queue) => includesNode(queue.slave_nodes) && !includesNode(queue.synchronised_slave_nodes),
  );
  const names = (selected: typeof queues) => selected.map(({ name = '' }) => name);
  return { syncing: names(unsynced.filter(isSyncing)), manual: names(unsynced.filter((queue) => !isSyncing(queue))) };
}
