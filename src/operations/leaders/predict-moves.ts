import type { QueueWithLeader } from './leader-map.js';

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
  for (const queue of queues.toSorted((one, other) => one.messages - other.messages)) {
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
  const current = new Map(after.map((queue) => [keyOf(queue), queue]));
  return before.flatMap((queue) => {
    const to = current.get(keyOf(queue))?.leader;
    return queue.leader === undefined || to === undefined || to === queue.leader
      ? []
      : [{ queue, from: queue.leader, to }];
  });
}

const keyOf = ({ vhost, name }: QueueWithLeader): string => `${vhost}\0${name}`;
