import { counted } from '../../format/prose.ts';
import { visible } from '../../format/visible.ts';
import { andMore, joinFirst } from '../../text/first-few.ts';
import { type LeaderMove, leadersByNode, type MovePrediction, type QueueWithLeader } from './leader-moves.ts';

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
  const targets = new Map(moves.map(({ queue, to }) => [queue, to]));
  const after = queues.map((queue) => ({
    ...queue,
    leader: targets.get(queue) ?? queue.leader,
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
  return [...shown, ...andMore(moves.length - shown.length, '  ', ' (-o json lists all)')];
};

/** `quorum queue orders in shop`, `stream events in /`. */
const describeQueue = ({ type, name, vhost }: QueueWithLeader): string =>
  `${type === 'stream' ? 'stream' : `${type} queue`} ${name} in ${vhost}`;

/** Lists the first ten queues and counts the rest. */
export const describeQueues = (queues: readonly QueueWithLeader[]): string =>
  visible(joinFirst(queues.map(describeQueue), 10));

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
