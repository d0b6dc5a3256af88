import type { ManagementApi } from '../../api/management-api.ts';
import { type listQueueRecords, listQueues, type Queue } from '../../api/queues.ts';
import { objectKey } from '../../text/object-key.ts';

/** A queue or stream that has replicas, and where they are. */
export interface QueueWithLeader {
  readonly vhost: string;
  readonly name: string;
  readonly type: string;
  /** Undefined if the queue currently has no leader. */
  readonly leader: string | undefined;
  /** All nodes that have a replica, the leader's too. */
  readonly replicas: readonly string[];
  readonly messages: number | undefined;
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
 * With `listQueueRecords` it is current, and has no message counts. Throws API errors.
 */
export async function listQueueLeaders(
  api: ManagementApi,
  filter: RebalanceFilter,
  movesStreams: boolean,
  list: typeof listQueueRecords = listQueues,
): Promise<readonly QueueWithLeader[]> {
  const queues = (await list(api, undefined, columns)).map(toQueueWithLeader);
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
  return { vhost, name, type, leader: leaderNode || undefined, replicas, messages };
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

export interface LeaderMove {
  readonly queue: QueueWithLeader;
  readonly from: string;
  readonly to: string;
}

export interface MovePrediction {
  /** Target maximum of leaders per node. */
  readonly most: number;
  readonly moves: readonly LeaderMove[];
  /** Queues on a node with too many leaders that have no replica on another running node. */
  readonly stuck: readonly QueueWithLeader[];
}

/**
 * Simulates the server's rebalancing (rabbit_amqqueue:rebalance/3, unchanged from 3.8 to 4.3). Each node with more than
 * its share of leaders gives its shortest queue to the replica node with the fewest leaders; each queue moves at most
 * once. Ties are unpredictable and transfers may fail, so the actual moves are checked afterwards.
 * @param nodes the nodes that are running and not drained
 */
export function predictMoves(queues: readonly QueueWithLeader[], nodes: readonly string[]): MovePrediction {
  const most = Math.ceil(queues.length / Math.max(1, nodes.length));
  const queuesByLeader = new Map<string, QueueWithLeader[]>();
  const count = new Map<string, number>();
  const length = ({ messages }: QueueWithLeader) => messages ?? Number.MAX_SAFE_INTEGER;
  for (const queue of queues.toSorted((one, other) => length(one) - length(other))) {
    if (queue.leader === undefined) continue;
    queuesByLeader.set(queue.leader, [...(queuesByLeader.get(queue.leader) ?? []), queue]);
    count.set(queue.leader, (count.get(queue.leader) ?? 0) + 1);
  }
  const leaderCount = (node: string): number => count.get(node) ?? 0;
  const moves: LeaderMove[] = [];
  const stuck: QueueWithLeader[] = [];
  for (const from of [...queuesByLeader.keys()].toSorted()) {
    for (const queue of queuesByLeader.get(from) ?? []) {
      if (leaderCount(from) <= most) break;
      const others = queue.replicas.filter((node) => node !== from && nodes.includes(node)).toSorted();
      const [to] = others.toSorted((one, other) => leaderCount(one) - leaderCount(other));
      if (to === undefined) stuck.push(queue);
      else {
        moves.push({ queue, from, to });
        count.set(from, leaderCount(from) - 1);
        count.set(to, leaderCount(to) + 1);
      }
    }
  }
  return { most, moves, stuck };
}

/** Returns a move for each queue whose leader changed. */
export function movesBetween(
  before: readonly QueueWithLeader[],
  after: readonly QueueWithLeader[],
): readonly LeaderMove[] {
  const current = new Map(after.map((queue) => [objectKey(queue), queue]));
  return before.flatMap((queue) => {
    const to = current.get(objectKey(queue))?.leader;
    return queue.leader === undefined || to === undefined || to === queue.leader
      ? []
      : [{ queue, from: queue.leader, to }];
  });
}
