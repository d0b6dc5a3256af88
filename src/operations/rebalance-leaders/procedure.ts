import { printJson } from '../../api/json.ts';
import { listQueueRecords, rebalanceLeaders } from '../../api/queues.ts';
import { type Clock, systemClock } from '../../async/clock.ts';
import { hiddenVhosts, hiddenVhostsReason } from '../../checks/facts/missing-data.ts';
import { askNodeToolOrThrow } from '../../checks/facts/node-queries.ts';
import { drainedNodes, viewFrom } from '../../checks/facts/views.ts';
import { findDeadLetterBlocker } from '../../checks/preflight/dead-letters.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import { toolWords } from '../../cluster/tool-words.ts';
import { CheckFailed, TimedOut, UsageError } from '../../errors.ts';
import { counted } from '../../format/prose.ts';
import type { Result } from '../../format/result.ts';
import { visibleLines } from '../../format/visible.ts';
import type { rebalanceOutcome, rebalancePlan } from '../../output/answers/operations.ts';
import { asReport, type Report } from '../../output/report.ts';
import { waitUntil } from '../../runs/engine/wait-until.ts';
import { readClusterLock } from '../../runs/lock/read-lock.ts';
import { lockedBy } from '../../runs/lock/run-lock.ts';
import { commandToType, lines } from '../../text/advice.ts';
import { objectKey } from '../../text/object-key.ts';
import { hasFeature } from '../../versions/capabilities.ts';
import {
  leadersByNode,
  listQueueLeaders,
  movesBetween,
  predictMoves,
  type QueueWithLeader,
  type RebalanceFilter,
} from './leader-moves.ts';
import {
  describeQueues,
  moveJson,
  outcomeText,
  previewText,
  queueJson,
  type RebalanceOutcome,
  type RebalancePreview,
} from './output.ts';

/** The input of the `rebalance-leaders` command. */
export interface RebalanceCommandInput {
  readonly cluster: Cluster;
  readonly args: { readonly action: 'plan' | 'run' | undefined };
  readonly flags: RebalanceOptions & { readonly 'allow-dead-letter-loss'?: boolean };
  readonly signal: AbortSignal;
  readonly outputFormat: 'text' | 'json' | 'erlang';
  note(line: string): void;
  confirm(question: string): Promise<boolean>;
}

/** Shows the preview, prompts, rebalances and verifies. Resolves to 0 on success; throws CheckFailed if verification fails. */
export function runRebalance(input: RebalanceCommandInput): Result {
  const { cluster, args, flags, signal, outputFormat } = input;
  return {
    kind: 'passed',
    verbatim: true,
    start: async (sink) => {
      const print = (text: string) => sink('stdout', Buffer.from(visibleLines(text)));
      const writeJson = (value: Report) => sink('stdout', Buffer.from(`${printJson(value)}\n`));
      const preview = await previewRebalance(cluster, flags);
      const hidden = await hiddenVhosts(cluster.api);
      if (hidden.length > 0) input.note(`Some queues are not checked: ${hiddenVhostsReason(hidden)}.`);
      const planOnly = args.action === 'plan';
      if (outputFormat !== 'json') await print(previewText(preview));
      else if (planOnly) await writeJson(previewJson(preview));
      else if (preview.moves.length === 0) await writeJson(unchangedJson(preview));
      if (preview.moves.length > 0) await assertNoDeadLetterFlow(input, preview);
      if (planOnly || preview.moves.length === 0) return 0;
      if (!(await input.confirm(confirmationText(preview)))) {
        input.note('Nothing was moved.');
        return 76;
      }
      const report = (reason: string) => input.note(reason);
      const outcome = await rebalance(cluster, flags, preview, {
        clock: systemClock,
        signal,
        report: skipRepeats(report),
      });
      if (outputFormat === 'json') await writeJson(outcomeJson(outcome));
      else await print(`\n${outcomeText(outcome)}`);
      assertBalanced(outcome, preview);
      return 0;
    },
  };
}

/** The server decides which leaders move, so each queue of the preview may. Throws CheckFailed. */
async function assertNoDeadLetterFlow({ cluster, flags, note }: RebalanceCommandInput, { queues }: RebalancePreview) {
  const movable = new Set(queues.map(objectKey));
  const found = await findDeadLetterBlocker(cluster, (queue) => movable.has(objectKey(queue)));
  if (found === undefined) return;
  if (flags['allow-dead-letter-loss']) return note(`warning: ${found.problem}`);
  throw new CheckFailed(found.problem, {
    hint: lines(found.advice, 'Nothing was moved. To accept the risk, add --allow-dead-letter-loss.'),
  });
}

const confirmationText = ({ moves, cluster }: RebalancePreview): string =>
  `Move about ${counted(moves.length, 'leader')} of ${cluster}? Clients of these queues will pause briefly.`;

/** Reports a reason only when it changes. */
function skipRepeats(report: (reason: string) => void): (reason: string) => void {
  let last = '';
  return (reason) => {
    if (reason !== last) report(reason);
    last = reason;
  };
}

function previewJson({ cluster, queues, nodes, most, moves, stuck }: RebalancePreview): Report<typeof rebalancePlan> {
  return asReport({
    version: 1,
    cluster,
    most,
    decided_by: 'server',
    nodes: countsOf(queues, nodes),
    moves: moves.map(moveJson),
    stuck: stuck.map(queueJson),
  });
}

function outcomeJson({ before, after, nodes, moved }: RebalanceOutcome): Report<typeof rebalanceOutcome> {
  return asReport({
    version: 1,
    before: countsOf(before, nodes),
    after: countsOf(after, nodes),
    moved: moved.map(moveJson),
    leaderless: after.filter(({ leader }) => leader === undefined).map(queueJson),
  });
}

const unchangedJson = ({ queues, nodes }: RebalancePreview): Report<typeof rebalanceOutcome> =>
  asReport({ version: 1, before: countsOf(queues, nodes), after: countsOf(queues, nodes), moved: [] });

const countsOf = (queues: readonly QueueWithLeader[], nodes: readonly string[]) =>
  Object.fromEntries(leadersByNode(queues, nodes));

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
  const { held } = await readClusterLock(cluster);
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
  { queues: before, nodes, most, moves }: RebalancePreview,
  waiting: { readonly clock: Clock; readonly signal: AbortSignal; readonly report: (reason: string) => void },
): Promise<RebalanceOutcome> {
  await startRebalance(cluster, options);
  let after = before;
  let last = '';
  let changedAt = waiting.clock.now();
  const settled = async (): Promise<true | string> => {
    after = await fetchLeaders(cluster, options, listQueueRecords);
    const snapshot = JSON.stringify(after.map(({ vhost, name, leader }) => [vhost, name, leader]));
    if (snapshot !== last) changedAt = waiting.clock.now();
    last = snapshot;
    const allHaveLeaders = after.every(({ leader }) => leader !== undefined);
    const isBalanced = allHaveLeaders && Math.max(0, ...leadersByNode(after, nodes).values()) <= most;
    return (
      isBalanced ||
      waiting.clock.now() - changedAt >= settleTime ||
      `leaders are moving: ${movesBetween(before, after).length} of about ${moves.length}`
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
  const words = toolWords('rebalance', [type], { 'vhost-pattern': vhosts ?? '.*', 'queue-pattern': queues ?? '.*' });
  await askNodeToolOrThrow({ name: node.name, node }, 'rabbitmq-queues', ...words);
}

async function fetchLeaders(
  cluster: Cluster,
  options: RebalanceOptions,
  list?: typeof listQueueRecords,
): Promise<readonly QueueWithLeader[]> {
  const { rabbitmq } = await cluster.version();
  const filter = {
    type: options.type,
    vhosts: parsePattern(options, 'vhost-pattern'),
    queues: parsePattern(options, 'queue-pattern'),
  };
  return listQueueLeaders(cluster.api, filter, hasFeature(rabbitmq, 'rebalance_of_streams'), list);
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
