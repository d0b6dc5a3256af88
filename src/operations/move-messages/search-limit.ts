// A move with --filter requeues the other messages: once in its plan, and once in each attempt of its run.

import type { RunFinding } from '../../checks/preflight/verdict.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { counted } from '../../format/prose.ts';
import { isLowLimit, raiseLimitAdvice } from '../../queues/rules/delivery-limit.ts';
import { countLastDeliveries, isEmpty } from '../../queues/rules/last-delivery.ts';
import type { QueueFacts } from '../../queues/rules/queue-facts.ts';
import { lines } from '../../text/advice.ts';
import { hasFeature } from '../../versions/capabilities.ts';
import { allowsLoss, blocker, riskOfLoss } from './checks.ts';
import { moveOptionsOf } from './move-run.ts';

/** Asks the node whether this many searches could take a message past the source's delivery limit. Throws API errors. */
export async function checkSearchLimit(
  cluster: Cluster,
  options: RunOptions,
  source: QueueFacts,
  searches: number,
  isUnconfirmed = false,
): Promise<readonly RunFinding[]> {
  const { name: queue, deliveryLimit, definition } = source;
  if (!isLowLimit(deliveryLimit)) return [];
  const { vhost } = moveOptionsOf(options);
  const { rabbitmq } = await cluster.version();
  const countsNacks = hasFeature(rabbitmq, 'requeue_counts_as_delivery');
  const limit = countsNacks ? Math.max(0, deliveryLimit - searches + 1) : deliveryLimit;
  const look = { vhost, queue, definition, countsNacks, limit, count: Number.POSITIVE_INFINITY };
  const spent = await countLastDeliveries(cluster, look);
  // Where a nack is free, the search of the plan shows the counts.
  if (spent === undefined && (!countsNacks || (await isEmpty(cluster, look)))) return [];
  const findings = spentFindings(options, source, rabbitmq, spent);
  if (!isUnconfirmed || !countsNacks || !allowsLoss(options)) return findings;
  const reason =
    'The plan searches the queue too, so only a run with both --allow-message-loss and --yes accepts this loss.';
  return findings.map(({ problem, advice }) => blocker(problem, lines(reason, advice)));
}

/** `spent` messages have too few deliveries left. It is undefined if that is unknown. */
export function spentFindings(
  options: RunOptions,
  source: QueueFacts,
  version: string,
  spent: number | undefined,
): readonly RunFinding[] {
  if (spent === 0) return [];
  const cause = hasFeature(version, 'requeue_counts_as_delivery')
    ? 'The plan and the run each add a delivery to the messages that they search'
    : 'A move that is killed or loses its connection adds a delivery to the messages that it has searched';
  const effect =
    spent === undefined
      ? 'Only the node tool can tell whether the queue would then drop or dead-letter one'
      : `The queue would then drop or dead-letter ${counted(spent, 'message')}`;
  const advice =
    raiseLimitAdvice(moveOptionsOf(options).vhost, source, version) ??
    'Move all its messages to a queue without a limit first, with --to and without --filter.';
  const problem = `queue ${source.name} has a delivery limit of ${source.deliveryLimit}. ${cause}. ${effect}`;
  return [riskOfLoss(options, problem, advice)];
}
