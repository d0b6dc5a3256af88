import { listQueues } from '../../api/queues.js';
import { isInFilling } from '../../checks/mirrors.js';
import type { AskedMember } from '../member.js';

/** Names of the classic queues with an unsynchronised mirror on a node (before 4.0). */
export interface Mirrors {
  readonly filling: readonly string[];
  /** Queues whose policy requires manual synchronisation. */
  readonly left: readonly string[];
}

/** Returns the node's unsynchronised mirrors, according to `via`. Throws API errors. */
export async function mirrorsThere(node: string, via: AskedMember): Promise<Mirrors> {
  const queues = await listQueues(via.node.api, undefined, [
    'type',
    'state',
    'slave_nodes',
    'synchronised_slave_nodes',
    'sync_messages',
  ]);
  const has = (list: unknown) => Array.isArray(list) && list.includes(node);
  const without = queues.filter((queue) => has(queue.slave_nodes) && !has(queue.synchronised_slave_nodes));
  const names = (of: typeof queues) => of.map(({ name = '' }) => name);
  return { filling: names(without.filter(isInFilling)), left: names(without.filter((queue) => !isInFilling(queue))) };
}
