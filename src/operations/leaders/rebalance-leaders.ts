import { commandToType } from '../../advice.js';
import { rebalanceLeaders } from '../../api/quorum-queues.js';
import { demandOfOwnTool } from '../../checks/node-queries.js';
import { drainedNodes, viewFrom } from '../../checks/views.js';
import { compareVersions } from '../../cluster/capabilities.js';
import type { Cluster } from '../../cluster/cluster.js';
import { CheckFailed, TimedOut, UsageError } from '../../errors.js';
import type { Clock } from '../clock.js';
import { seeLock } from '../lock-seen.js';
import { lockedBy } from '../run-lock.js';
import { waitUntil } from '../wait-until.js';
import { type Chosen, type LedQueue, leadersByNode, ledQueues } from './leader-map.js';
import { names, type Outcome, type Preview } from './leaders-text.js';
import { movesBetween, predictMoves } from './predict-moves.js';

/** The rebalancing options from the command line. */
export interface AskedRebalance {
  readonly type: Chosen['type'];
  readonly 'vhost-pattern': string | undefined;
  readonly 'queue-pattern': string | undefined;
  /** Seconds to wait for the moves. */
  readonly wait: number;
}

/**
 * Returns the current leaders and the expected moves. Changes nothing. Throws Locked if a run holds the cluster lock,
 * and any query error.
 */
export async function previewOf(cluster: Cluster, asked: AskedRebalance): Promise<Preview> {
  const { held } = await seeLock(cluster, 'restart');
  if (held !== undefined) throw lockedBy(held);
  const node = await cluster.answering();
  const [views, queues] = await Promise.all([viewFrom({ name: node.name, node }), ledNow(cluster, asked)]);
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
  asked: AskedRebalance,
  { queues: before, nodes, most }: Preview,
  waiting: { readonly clock: Clock; readonly signal: AbortSignal; readonly report: (reason: string) => void },
): Promise<Outcome> {
  await begin(cluster, asked);
  let after = before;
  let last = '';
  let since = waiting.clock.now();
  const settled = async (): Promise<true | string> => {
    after = await ledNow(cluster, asked);
    const now = JSON.stringify(after.map(({ vhost, name, leader }) => [vhost, name, leader]));
    if (now !== last) since = waiting.clock.now();
    last = now;
    const led = after.every(({ leader }) => leader !== undefined);
    const even = led && Math.max(0, ...leadersByNode(after, nodes).values()) <= most;
    return (
      even || waiting.clock.now() - since >= quiet || `leaders are moving: ${movesBetween(before, after).length} so far`
    );
  };
  await waitUntil(settled, { ...waiting, timeout: asked.wait, every: 1000 }).catch((error: unknown) => {
    if (!(error instanceof TimedOut)) throw error;
    throw new TimedOut(`leaders are still moving after ${asked.wait} s: the server continues in the background`, {
      hint: `Check again: ${commandToType('rebalance-leaders', ['plan'])}`,
      cause: error,
    });
  });
  return { before, after, nodes, moved: movesBetween(before, after) };
}

/** Time in ms without a change after which leaders count as settled. Queue statistics are up to 5 s old. */
const quiet = 12_000;

/** HTTP can only rebalance all queues; a subset needs the node tool. */
async function begin(cluster: Cluster, asked: AskedRebalance): Promise<void> {
  const { type, 'vhost-pattern': vhosts, 'queue-pattern': queues } = asked;
  if (type === 'all' && vhosts === undefined && queues === undefined) return rebalanceLeaders(cluster.api);
  const node = await cluster.answering();
  const patterns = ['--vhost-pattern', vhosts ?? '.*', '--queue-pattern', queues ?? '.*'];
  await demandOfOwnTool({ name: node.name, node }, 'rabbitmq-queues', 'rebalance', type, ...patterns);
}

async function ledNow(cluster: Cluster, asked: AskedRebalance): Promise<readonly LedQueue[]> {
  const { rabbitmq } = await cluster.version();
  const chosen = { type: asked.type, vhosts: pattern(asked, 'vhost-pattern'), queues: pattern(asked, 'queue-pattern') };
  // rabbit_amqqueue:filter_per_type/2 includes streams since 4.0.
  return ledQueues(cluster.api, chosen, compareVersions(rabbitmq, '4.0.0') >= 0);
}

function pattern(asked: AskedRebalance, name: 'vhost-pattern' | 'queue-pattern'): RegExp {
  try {
    return new RegExp(asked[name] ?? '', 'u');
  } catch (cause) {
    throw new UsageError(`--${name}: ${(cause as Error).message}`, { cause });
  }
}

/** Throws CheckFailed if queues are leaderless or still unbalanced after the leaders have settled. */
export function demandWell({ after, nodes }: Outcome, { most }: Preview): void {
  const without = after.filter(({ leader }) => leader === undefined);
  if (without.length > 0) {
    throw new CheckFailed(`these queues now have no leader: ${names(without)}`, {
      hint: `For details: ${commandToType('health')}`,
    });
  }
  const { moves } = predictMoves(after, nodes);
  if (moves.length === 0) return;
  throw new CheckFailed(
    `the server did not move ${moves.length} leader${moves.length === 1 ? '' : 's'} that it could have moved: ${names(moves.map(({ queue }) => queue))}`,
    { hint: `The target was at most ${most} per node. See "Error migrating" in the node's log; a retry may help.` },
  );
}
