// Finds queues that refuse publishers because of their length limit.

import type { Queue } from '../../api/queues.ts';
import { asRecord, rateOf } from '../../api/shapes.ts';
import { hasLimit, lengthLimitsOf } from '../../queues/rules/room.ts';
import { withheldIn } from '../../queues/withheld-messages.ts';
import { commandToType, lines } from '../../text/advice.ts';
import { totalOf } from '../facts/flows.ts';
import { formatNumber, joinTexts, type Outcome, outcome, queueName, queueSubjects } from '../finding.ts';

export const fullColumns = [
  'messages_ready',
  'message_bytes_ready',
  'operator_policy',
  'message_stats.publish_details',
];

export interface FullQueue {
  readonly queue: Queue;
  readonly key: 'max-length' | 'max-length-bytes';
  readonly limit: number;
  /** Publishers send to it now. */
  readonly refuses: boolean;
}

/** True if the queue has a length limit, and rejects what does not fit. */
export function rejectsExcess(queue: Queue, version: string): boolean {
  const limits = lengthLimitsOf(queue, asRecord(queue.effective_policy_definition), version);
  return limits.overflow !== 'drop-head' && hasLimit(limits);
}

/**
 * Consumers keep a full queue below its limit, and a quorum queue refuses until it is down to 80 %. So from 75 % on,
 * a queue counts as full if it gets far more than it delivers or keeps.
 */
export function asFull(queue: Queue, version: string): readonly FullQueue[] {
  if (!rejectsExcess(queue, version)) return [];
  const limits = lengthLimitsOf(queue, asRecord(queue.effective_policy_definition), version);
  const [ready, bytes] = [totalOf(queue, 'messages_ready') + withheldIn(queue), totalOf(queue, 'message_bytes_ready')];
  const [published = 0, delivered = 0] = ['publish', 'deliver_get'].map((name) => rateOf(queue.message_stats, name));
  const overflows = published > 1.2 * delivered + Math.max(0, rateOf(queue, 'messages') ?? 0);
  const fillings = [
    { key: 'max-length', limit: limits.maxLength, withNext: ready + 1 },
    { key: 'max-length-bytes', limit: limits.maxBytes, withNext: bytes + bytes / Math.max(1, ready) },
  ] as const;
  const reached = fillings.find(({ limit, withNext }) => withNext > limit * (overflows ? 0.75 : 1));
  return reached ? [{ queue, key: reached.key, limit: reached.limit, refuses: published > 0 }] : [];
}

/** A queue that nobody publishes to may be full by design, so it gets only a note. */
export function fullOutcome(all: readonly FullQueue[]): Outcome {
  const describe = (full: readonly FullQueue[], what: string) =>
    full.slice(0, 1).map((first) => ({
      check: 'full' as const,
      objects: queueSubjects(full.map(({ queue }) => queue)),
      problem: `queues are at their limit and ${what}: ${joinTexts(full, ({ queue, key, limit }) => `${queueName(queue.vhost, queue.name)} (${key} ${formatNumber(limit)})`)}`,
      advice: lines(
        'Their overflow setting rejects new messages. Publishers with confirms get a nack; the others lose the message without notice.',
        `Add consumers or make them faster, or raise the limit. ${raiseAdvice(first)}`,
      ),
    }));
  const [refusing, idle] = [all.filter(({ refuses }) => refuses), all.filter(({ refuses }) => !refuses)];
  return {
    ...outcome(describe(refusing, 'refuse publishers').map((one) => ({ ...one, level: 'warning' }))),
    notes: describe(idle, 'will refuse the next message').map((one) => ({ ...one, level: 'ok' })),
  };
}

function raiseAdvice({ queue: { vhost, name = '', policy, operator_policy, arguments: args }, key, limit }: FullQueue) {
  if (Number(args?.[`x-${key}`]) === limit)
    return `The limit of ${queueName(vhost, name)} is its argument x-${key}, which no policy can raise. Change it in the application, and plan the change of the queue: ${commandToType('change-queue', ['plan', name], { vhost, set: `x-${key}=NUMBER` })}`;
  if (policy && !operator_policy)
    return `For ${queueName(vhost, name)}: ${commandToType('update_policy', [policy], { vhost, set: `${key}=NUMBER` })}`;
  return `See which policy sets it: ${commandToType('describe-queue', [name], { vhost })}`;
}
