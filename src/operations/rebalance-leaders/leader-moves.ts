import type { ManagementApi } from '../../api/management-api.js';
import { listQueues, type Queue } from '../../api/queues.js';
import { counted } from '../../format/prose.js';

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

interface LeaderMove {
  readonly queue: QueueWithLeader;
  readonly from: string;
  readonly to: string;
}

interface MovePrediction {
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

/** The current leaders and the moves that the server is expected to make. */
export interface RebalancePreview extends MovePrediction {
  readonly cluster: string;
  readonly queues: readonly QueueWithLeader[];
  /** Nodes that are running and not drained. */
  readonly nodes: readonly string[];
}

/** The leaders before and after rebalancing. */
export interface RebalanceOutcome {
  readonly before: readonly QueueWithLeader[];
  readonly after: readonly QueueWithLeader[];
  readonly nodes: readonly string[];
  readonly moved: readonly LeaderMove[];
}

/** Returns the preview as text, ending with a newline. */
export function previewText({ cluster, queues, nodes, most, moves, stuck }: RebalancePreview): string {
  const title = `rebalance-leaders of ${cluster}: ${queues.length === 1 ? 'one queue or stream' : `${queues.length} queues and streams`} on ${counted(nodes.length, 'node')}, at most ${counted(most, 'leader')} each`;
  const after = queues.map((queue) => ({
    ...queue,
    leader: moves.find((move) => move.queue === queue)?.to ?? queue.leader,
  }));
  const paragraphs = [
    [title],
    leaderTable('leaders', 'expected', queues, after, nodes),
    moves.length === 0
      ? ['Nothing to move.']
      : ['The server chooses which leaders to move, shortest queues first. Expected moves:', ...moveLines(moves)],
    ...(stuck.length === 0 ? [] : [[`Cannot be moved (no replica on another running node): ${describeQueues(stuck)}`]]),
  ];
  return `${paragraphs.map((lines) => lines.join('\n')).join('\n\n')}\n`;
}

/** Returns the outcome as text, ending with a newline. */
export function outcomeText({ before, after, nodes, moved }: RebalanceOutcome): string {
  const heading = moved.length === 0 ? 'No leader moved.' : `${counted(moved.length, 'leader')} moved:`;
  return `${[heading, ...moveLines(moved), '', ...leaderTable('before', 'now', before, after, nodes)].join('\n')}\n`;
}

const moveLines = (moves: readonly LeaderMove[]): readonly string[] => {
  const shown = moves.slice(0, 50).map(({ queue, from, to }) => `  ${describeQueue(queue)}: ${from} → ${to}`);
  return moves.length > shown.length
    ? [...shown, `  and ${moves.length - shown.length} more (-o json lists all)`]
    : shown;
};

/** `quorum queue orders in shop`, `stream events in /`. */
const describeQueue = ({ type, name, vhost }: QueueWithLeader): string =>
  `${type === 'stream' ? 'stream' : `${type} queue`} ${name} in ${vhost}`;

/** Lists the first ten queues and counts the rest. */
export const describeQueues = (queues: readonly QueueWithLeader[]): string =>
  queues.slice(0, 10).map(describeQueue).join(', ') + (queues.length > 10 ? ` and ${queues.length - 10} more` : '');

function leaderTable(
  beforeHeading: string,
  afterHeading: string,
  queuesBefore: readonly QueueWithLeader[],
  queuesAfter: readonly QueueWithLeader[],
  nodes: readonly string[],
): readonly string[] {
  const [before, after] = [leadersByNode(queuesBefore, nodes), leadersByNode(queuesAfter, nodes)];
  const all = [...new Set([...before.keys(), ...after.keys()])].toSorted();
  const width = Math.max(4, ...all.map((name) => name.length));
  const line = (name: string, ...cells: readonly (string | number)[]) =>
    `  ${name.padEnd(width)}  ${cells.map((cell) => String(cell).padStart(8)).join('  ')}`;
  return [
    line('node', beforeHeading, afterHeading),
    ...all.map((name) => line(name, before.get(name) ?? 0, after.get(name) ?? 0)),
  ];
}

/** Returns a move for JSON output. */
export const moveJson = ({ queue, from, to }: LeaderMove): object => {
  const { vhost, name, type } = queue;
  return { vhost, name, type, from, to };
};

export const queueJson = ({ vhost, name, type, leader }: QueueWithLeader): object => ({
  vhost,
  name,
  type,
  leader: leader ?? null,
});
