import { listQueues, type Queue } from '../../api/queues.js';
import type { AskedMember } from '../member.js';
import type { CriticalQueue } from './critical-queues.js';

/**
 * Returns the quorum-critical queues for which waiting cannot help: they fail the "quorum + 1" test even with every
 * replica up (rabbit_quorum_queue:filter_quorum_critical/3). This happens with one or two replicas, with replicas on
 * forgotten nodes, and with RabbitMQ's internal Raft components in a two-node cluster. `nodes` are the cluster's
 * members. Throws API errors.
 */
export async function structuralOf(
  critical: readonly CriticalQueue[],
  via: AskedMember,
  nodes: readonly string[],
): Promise<readonly CriticalQueue[]> {
  if (critical.length === 0) return [];
  return structuralIn(critical, await listQueues(via.node.api, undefined, ['type', 'members']), nodes);
}

/** Like `structuralOf`, with the queues and their members already fetched. */
export function structuralIn(
  critical: readonly CriticalQueue[],
  queues: readonly Queue[],
  nodes: readonly string[],
): readonly CriticalQueue[] {
  const replicas = new Map(queues.map((queue) => [`${queue.vhost}\0${queue.name}`, queue.members]));
  return critical.filter(({ vhost, name }) => {
    const all = replicas.get(`${vhost}\0${name}`) ?? nodes;
    return all.filter((node) => nodes.includes(node)).length <= Math.floor(all.length / 2) + 1;
  });
}
