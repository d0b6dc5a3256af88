// Each queue balances: waiting messages are delivered if a consumer is free, and delivered messages are acknowledged,
// come back, or arrive at a dead letter queue. This reports a lasting remainder at any of these stages.

import { statisticsModeOf } from '../../api/overview.ts';
import type { Queue } from '../../api/queues.ts';
import { rateColumns, rateOf } from '../../api/shapes.ts';
import { totalOf } from '../facts/flows.ts';
import { queueWithoutStatistics, whyNoRates } from '../facts/missing-data.ts';
import type { ScannedQueue } from '../facts/queue-scan.ts';
import type { AnsweringNode, Snapshot } from '../facts/snapshot.ts';
import { levelOf, mergeOutcomes, notChecked, type Outcome } from '../finding.ts';
import { type Doubts, unconsumedOutcome, withoutConsumers } from './backlogs.ts';
import { dropColumns, judgeDropped, mayDrop } from './dropped-messages.ts';
import { asFull, type FullQueue, fullColumns, fullOutcome } from './full-queues.ts';
import { heldColumns, heldIn, judgeHeld } from './held-messages.ts';
import { judgeOwnerless } from './ownerless-messages.ts';
import { stuckChecks } from './stuck-texts.ts';
import { judgeStuck, mayBeStuck, mayBeUnserved } from './stuck-work.ts';
import { sharedReads, unknownFor } from './suspects.ts';

/** The checks that need the rates of queues. */
export const balanceChecks = ['dropped', 'unconsumed', 'unaccounted', 'full', ...stuckChecks] as const;

// All of `message_stats` would double the size of the list.
const columns = [
  ...['arguments', 'effective_policy_definition', 'messages_details', 'message_stats.deliver_get'],
  ...rateColumns(['ack', 'deliver_get', 'redeliver'], 'consumers'),
  ...heldColumns,
  ...fullColumns,
];

/** Collects suspects during the scan of all queues, and then judges them. */
export function balanceWatcher(member: AnsweringNode, snapshot: Snapshot) {
  const { node, overview } = member;
  const { limits, hasNotes } = snapshot;
  const version = overview.rabbitmq_version ?? '';
  const wants = (check: keyof typeof limits) =>
    limits[check].warning !== undefined && (hasNotes || Number.isFinite(limits[check].warning));
  const [wantsDrops, wantsStuck] = [wants('dropped'), stuckChecks.some(wants)];
  const suspects: Record<'stuck' | 'held' | 'holding' | 'dropping' | 'unconsumed' | 'unknown', Queue[]> = {
    stuck: [],
    held: [],
    holding: [],
    dropping: [],
    unconsumed: [],
    unknown: [],
  };
  const full: FullQueue[] = [];
  const names = new Map<string | undefined, Set<string | undefined>>();
  return {
    columns: [...columns, ...(wantsDrops ? dropColumns : [])],
    visit({ queue, hasStatistics }: ScannedQueue): void {
      if (wantsDrops) names.getOrInsertComputed(queue.vhost, () => new Set()).add(queue.name);
      if (queue.type === 'stream') return;
      if (!hasStatistics) return void suspects.unknown.push(queue);
      // The advice for a long queue depends on whether its consumers are stuck.
      const isLong = levelOf('queue-length', queue.messages ?? 0, limits) !== 'ok';
      if (mayBeUnserved(queue) || ((wantsStuck || isLong) && mayBeStuck(queue))) suspects.stuck.push(queue);
      if (heldIn(queue) > 0) suspects.held.push(queue);
      if (totalOf(queue, 'messages_unacknowledged') > 0) suspects.holding.push(queue);
      if (wantsDrops && mayDrop(queue, version)) suspects.dropping.push(queue);
      if (withoutConsumers(queue) === 'unread' && (rateOf(queue, 'messages') ?? 0) > 0) suspects.unconsumed.push(queue);
      full.push(...asFull(queue, version));
    },
    async judge(): Promise<{ readonly outcome: Outcome; readonly doubts: Doubts }> {
      if (statisticsModeOf(overview) !== 'rates')
        return { outcome: notChecked(balanceChecks, whyNoRates(overview)), doubts: new Map() };
      const reads = sharedReads(node.api);
      const [stuck, ...others] = await Promise.all([
        judgeStuck(member, snapshot, reads, suspects.stuck),
        judgeDropped(node.api, suspects.dropping, { version, limits, names }),
        judgeHeld(node.api, suspects.held),
        judgeOwnerless(reads, suspects.holding),
      ]);
      const outcome = mergeOutcomes([
        ...others,
        fullOutcome(full),
        unconsumedOutcome(suspects.unconsumed, limits),
        unknownFor(suspects.unknown, balanceChecks, queueWithoutStatistics),
        stuck.outcome,
      ]);
      return { outcome, doubts: stuck.doubts };
    },
  };
}
