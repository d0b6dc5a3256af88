import { commandToType } from '../../advice.js';
import { rebalanceLeaders } from '../../api/quorum-queues.js';
import { askNodeToolOrThrow } from '../../checks/node-queries.js';
import { drainedNodes, viewFrom } from '../../checks/views.js';
import { compareVersions } from '../../cluster/capabilities.js';
import type { Cluster } from '../../cluster/cluster.js';
import { CheckFailed, TimedOut, UsageError } from '../../errors.js';
import type { Clock } from '../clock.js';
import { readClusterLock } from '../lock-seen.js';
import { lockedBy } from '../run-lock.js';
import { waitUntil } from '../wait-until.js';
import { leadersByNode, listQueueLeaders, type QueueWithLeader, type RebalanceFilter } from './leader-map.js';
import { describeQueues, type RebalanceOutcome, type RebalancePreview } from './leaders-text.js';
import { movesBetween, predictMoves } from './predict-moves.js';

/** The rebalancing options from the command line. */
export interface RebalanceOptions {
  readonly type: RebalanceFilter['type'];
  readonly 'vhost-pattern': string | undefined;
  readonly 'queue-pattern': string | undefined;
  /** Seconds to wait for the moves. */
  readonly wait: number;
}

/**
 * Returns the current leaders and the expected moves. Changes nothing. Throws Locked if a run holds the cluster lock,
 * and any query error.
 */
export async function previewRebalance(cluster: Cluster, options: RebalanceOptions): Promise<RebalancePreview> {
  const { held } = await readClusterLock(cluster, 'restart');
  if (held !== undefined) throw lockedBy(held);
  const node = await cluster.answering();
  const [views, queues] = await Promise.all([viewFrom({ name: node.name, node }), fetchLeaders(cluster, options)]);
  const drained = await drainedNodes({ name: node.name, node }, views);
  const nodes = views.filter(({ name, running }) => running && !drained.has(name)).map(({ name }) => name);
  return { cluster: cluster.name, queues, nodes, ...predictMoves(queues, nodes) };
}

/**
 * Triggers rebalancing, waits for the leaders to settle and returns the actual moves. Throws TimedOut if they do not
 * settle, and any query error.
 */
export async function rebalance(
  cluster: Cluster,
  options: RebalanceOptions,
  { queues: before, nodes, most }: RebalancePreview,
  waiting: { readonly clock: Clock; readonly signal: AbortSignal; readonly report: (reason: string) => void },
): Promise<RebalanceOutcome> {
  await startRebalance(cluster, options);
  let after = before;
  let last = '';
  let changedAt = waiting.clock.now();
  const settled = async (): Promise<true | string> => {
    after = await fetchLeaders(cluster, options);
    const snapshot = JSON.stringify(after.map(({ vhost, name, leader }) => [vhost, name, leader]));
    if (snapshot !== last) changedAt = waiting.clock.now();
    last = snapshot;
    const allHaveLeaders = after.every(({ leader }) => leader !== undefined);
    const isBalanced = allHaveLeaders && Math.max(0, ...leadersByNode(after, nodes).values()) <= most;
    return (
      isBalanced ||
      waiting.clock.now() - changedAt >= settleTime ||
      `leaders are moving: ${movesBetween(before, after).length} so far`
    );
  };
  await waitUntil(settled, { ...waiting, timeout: options.wait, every: 1000 }).catch((error: unknown) => {
    if (!(error instanceof TimedOut)) throw error;
    throw new TimedOut(`leaders are still moving after ${options.wait} s: the server continues in the background`, {
      hint: `Check again: ${commandToType('rebalance-leaders', ['plan'])}`,
      cause: error,
    });
  });
  return { before, after, nodes, moved: movesBetween(before, after) };
}

/** Time in ms without a change after which leaders count as settled. Queue statistics are up to 5 s old. */
const settleTime = 12_000;

/** HTTP can only rebalance all queues; a subset needs the node tool. */
async function startRebalance(cluster: Cluster, options: RebalanceOptions): Promise<void> {
  const { type, 'vhost-pattern': vhosts, 'queue-pattern': queues } = options;
  if (type === 'all' && vhosts === undefined && queues === undefined) return rebalanceLeaders(cluster.api);
  const node = await cluster.answering();
  const patterns = ['--vhost-pattern', vhosts ?? '.*', '--queue-pattern', queues ?? '.*'];
  await askNodeToolOrThrow({ name: node.name, node }, 'rabbitmq-queues', 'rebalance', type, ...patterns);
}

async function fetchLeaders(cluster: Cluster, options: RebalanceOptions): Promise<readonly QueueWithLeader[]> {
  const { rabbitmq } = await cluster.version();
  const filter = {
    type: options.type,
    vhosts: parsePattern(options, 'vhost-pattern'),
    queues: parsePattern(options, 'queue-pattern'),
  };
  // rabbit_amqqueue:filter_per_type/2 includes streams since 4.0.
  return listQueueLeaders(cluster.api, filter, compareVersions(rabbitmq, '4.0.0') >= 0);
}

function parsePattern(options: RebalanceOptions, name: 'vhost-pattern' | 'queue-pattern'): RegExp {
  try {
    return new RegExp(options[name] ?? '', 'u');
  } catch (cause) {
    throw new UsageError(`--${name}: ${(cause as Error).message}`, { cause });
  }
}

/** Throws CheckFailed if queues are leaderless or still unbalanced after the leaders have settled. */
export function assertBalanced({ after, nodes }: RebalanceOutcome, { most }: RebalancePreview): void {
  const leaderless = after.filter(({ leader }) => leader === undefined);
  if (leaderless.length > 0) {
    throw new CheckFailed(`these queues now have no leader: ${describeQueues(leaderless)}`, {
      hint: `For details: ${commandToType('health')}`,
    });
  }
  const { moves } = predictMoves(after, nodes);
  if (moves.length === 0) return;
  throw new CheckFailed(
    `the server did not move ${moves.length} leader${moves.length === 1 ? '' : 's'} that it could have moved: ${describeQueues(moves.map(({ queue }) => queue))}`,
    { hint: `The target was at most ${most} per node. See "Error migrating" in the node's log; a retry may help.` },
  );
}
