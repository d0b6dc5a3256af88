import { commandToType } from '../advice.js';
import { type Queue, queueItems } from '../api/queues.js';
import { firstNode } from './each-node.js';
import { type HealthFinding, mergeOutcomes, type Outcome } from './finding.js';
import { isLeaderless, leaderlessFinding, withoutElectedLeader } from './leaders.js';
import { joinNames, queueName, queueNames } from './message-parts.js';
import { hasStaleMirror, staleMirrorsFinding } from './mirrors.js';
import type { Snapshot } from './snapshot.js';
import { formatNumber, levelOf, type Thresholds, thresholdText } from './thresholds.js';

/**
 * Finds queues and streams that are down, leaderless or long, or have unsynchronised mirrors or many unacknowledged
 * messages.
 */
export async function checkQueues(snapshot: Snapshot): Promise<Outcome> {
  const unelected = firstNode(snapshot, 'leaders', async ({ node, name }) => {
    const names = queueNames((await withoutElectedLeader({ node, name })) ?? []);
    return names.length === 0 ? [] : [leaderlessFinding(names)];
  });
  const listing = firstNode(snapshot, 'leaders', async ({ node }) => {
    const problems = await scanQueues(queueItems(node.api, undefined, columns), snapshot.limits);
    return [
      ...(problems.leaderless.length === 0 ? [] : [leaderlessFinding(problems.leaderless)]),
      ...(problems.mirrors.length === 0 ? [] : [staleMirrorsFinding(problems.mirrors)]),
      ...thresholdFindings('queue-length', problems.long, snapshot.limits),
      ...thresholdFindings('unacknowledged', problems.unacknowledged, snapshot.limits),
    ];
  });
  return mergeLeaderless(mergeOutcomes(await Promise.all([listing, unelected])));
}

const columns = [
  ...['type', 'state', 'leader', 'node', 'messages', 'messages_unacknowledged'],
  ...['slave_nodes', 'synchronised_slave_nodes'],
];

interface QueueProblems {
  readonly leaderless: string[];
  readonly mirrors: string[];
  readonly long: Amount[];
  readonly unacknowledged: Amount[];
}

interface Amount {
  readonly name: string;
  readonly count: number;
}

/** Streams the queues in one pass: a cluster may have 100,000 of them. */
async function scanQueues(items: AsyncIterable<readonly Queue[]>, limits: Thresholds): Promise<QueueProblems> {
  const problems: QueueProblems = { leaderless: [], mirrors: [], long: [], unacknowledged: [] };
  for await (const batch of items) {
    for (const queue of batch) {
      const { messages: count = 0, messages_unacknowledged: pending = 0 } = queue;
      const name = queueName(queue.vhost, queue.name);
      if (isLeaderless(queue)) problems.leaderless.push(name);
      if (hasStaleMirror(queue)) problems.mirrors.push(name);
      if (levelOf('queue-length', count, limits) !== 'ok') problems.long.push({ name, count });
      if (levelOf('unacknowledged', pending, limits) !== 'ok') problems.unacknowledged.push({ name, count: pending });
    }
  }
  return problems;
}

/** Lists the longest queue first; it determines the level. */
function thresholdFindings(
  check: 'queue-length' | 'unacknowledged',
  amounts: readonly Amount[],
  limits: Thresholds,
): readonly HealthFinding[] {
  const sorted = amounts.toSorted((a, b) => b.count - a.count);
  const most = sorted[0]?.count;
  const level = levelOf(check, most, limits);
  if (level === 'ok' || most === undefined) return [];
  const names = sorted.map(({ name }) => name);
  const shown = joinNames(sorted.map(({ name, count }) => `${name} (${formatNumber(count)})`));
  const what = check === 'queue-length' ? 'messages' : 'unacknowledged messages';
  const threshold = thresholdText(check, sorted.length > 1 ? 'warning' : level, limits);
  return [
    {
      check,
      level,
      names,
      value: most,
      message: `queues have ${threshold} ${what}: ${shown}`,
      advice: advice[check](),
    },
  ];
}

const advice = {
  'queue-length': () =>
    `They need more or faster consumers, or a limit by policy if old messages may be lost. List the consumers: ${commandToType('list_consumers')}`,
  unacknowledged: () =>
    `Consumers take messages and do not acknowledge them: ${commandToType('list_channels', ['name', 'prefetch_count', 'messages_unacknowledged'])}`,
} as const;

/** Merges the leaderless queues from both sources into one finding. */
function mergeLeaderless({ found, notChecked }: Outcome): Outcome {
  const both = found.filter(({ check, names }) => check === 'leaders' && names !== undefined);
  const names = new Set(both.flatMap((finding) => finding.names ?? []));
  const rest = found.filter((finding) => !both.includes(finding));
  return { found: [...(names.size === 0 ? [] : [leaderlessFinding([...names])]), ...rest], notChecked };
}
