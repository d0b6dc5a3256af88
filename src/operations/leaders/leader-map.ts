import type { ManagementApi } from '../../api/management-api.js';
import { listQueues, type Queue } from '../../api/queues.js';

/** A queue or stream that has replicas, and where they are. */
export interface QueueWithLeader {
  readonly vhost: string;
  readonly name: string;
  readonly type: string;
  /** Undefined if the queue currently has no leader. */
  readonly leader: string | undefined;
  /** All nodes that have a replica, the leader's too. */
  readonly replicas: readonly string[];
  readonly messages: number;
}

/** Selects the queues to rebalance. */
export interface RebalanceFilter {
  readonly type: 'all' | 'quorum' | 'stream' | 'classic';
  readonly vhosts: RegExp;
  readonly queues: RegExp;
}

const columns = ['type', 'node', 'leader', 'members', 'messages', 'slave_nodes'];

/**
 * Lists the queues that the server's rebalancing covers; up to 3.x it ignores streams. The data is up to 5 s old.
 * Throws API errors.
 */
export async function listQueueLeaders(
  api: ManagementApi,
  filter: RebalanceFilter,
  movesStreams: boolean,
): Promise<readonly QueueWithLeader[]> {
  const queues = (await listQueues(api, undefined, columns)).map(toQueueWithLeader);
  return queues.filter(
    ({ type, vhost, name, replicas }) =>
      (type !== 'classic' || replicas.length > 1) &&
      (type !== 'stream' || movesStreams) &&
      (filter.type === 'all' || filter.type === type) &&
      filter.vhosts.test(vhost) &&
      filter.queues.test(name),
  );
}

function toQueueWithLeader({
  vhost = '/',
  name = '',
  type = 'classic',
  leader,
  node,
  members,
  slave_nodes: mirrors,
  messages,
}: Queue): QueueWithLeader {
  const leaderNode = leader || node;
  const mirrorNodes = Array.isArray(mirrors) ? mirrors.map(String) : [];
  const replicas = type === 'classic' ? [...(leaderNode ? [leaderNode] : []), ...mirrorNodes] : (members ?? []);
  return { vhost, name, type, leader: leaderNode || undefined, replicas, messages: messages ?? 0 };
}

/** Counts the leaders on each node. */
export function leadersByNode(
  queues: readonly QueueWithLeader[],
  nodes: readonly string[],
): ReadonlyMap<string, number> {
  const counts = new Map(nodes.map((node) => [node, 0]));
  for (const { leader } of queues) if (leader !== undefined) counts.set(leader, (counts.get(leader) ?? 0) + 1);
  return counts;
}
