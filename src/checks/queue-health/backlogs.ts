// Reports queues that are long or only grow. A stream keeps its messages by design, so callers leave it out.

import type { Queue } from '../../api/queues.ts';
import { asRecord, rateOf } from '../../api/shapes.ts';
import { deadLetterRoute, limitOf } from '../../queues/rules/policy.ts';
import { commandToType, lines } from '../../text/advice.ts';
import {
  formatNumber,
  type HealthFinding,
  joinQueueNames,
  joinTexts,
  levelOf,
  noteOrFinding,
  type Outcome,
  outcome,
  queueName,
  queueSubjects,
  type Thresholds,
  thresholdText,
} from '../finding.ts';

/** The suspects whose consumers are stuck, or could not be judged. */
export type Doubts = ReadonlyMap<Queue, 'stuck' | 'unknown'>;

export interface Amount {
  readonly queue: Queue;
  readonly count: number;
}

/** Lists the longest queue first; it determines the level. */
export function thresholdFindings(
  check: 'queue-length' | 'unacknowledged',
  amounts: readonly Amount[],
  limits: Thresholds,
  doubts: Doubts = new Map(),
): readonly HealthFinding[] {
  const sorted = amounts.toSorted((a, b) => b.count - a.count);
  const most = sorted[0]?.count;
  if (most === undefined) return [];
  const level = levelOf(check, most, limits);
  if (level === 'ok') return [];
  const doubtOf = (queue: Queue) => {
    const use = check === 'queue-length' ? withoutConsumers(queue) : undefined;
    return doubts.get(queue) ?? (use === 'polled' ? undefined : use);
  };
  const namesWith = (doubt: ReturnType<typeof doubtOf>) =>
    joinQueueNames(sorted.filter(({ queue }) => doubtOf(queue) === doubt).map(({ queue }) => queue));
  const [unconsumed, delaying] = [namesWith('unread'), namesWith('delay')];
  const [stuck, unknown, others] = [namesWith('stuck'), namesWith('unknown'), namesWith(undefined)];
  const shown = joinTexts(
    sorted,
    ({ queue, count }) => `${queueName(queue.vhost, queue.name)} (${formatNumber(count)})`,
  );
  const hasConsumers = sorted.some(({ queue }) => queue.consumers !== 0);
  const what = check === 'queue-length' ? 'messages' : 'unacknowledged messages';
  const threshold = thresholdText(check, sorted.length > 1 ? 'warning' : level, limits);
  return [
    {
      check,
      level,
      objects: queueSubjects(sorted.map(({ queue }) => queue)),
      value: most,
      problem: `queues have ${threshold} ${what}: ${shown}`,
      advice: lines(
        stuck !== '' && `The consumers of ${stuck} are stuck: repair them first.`,
        unknown !== '' && `Check first whether the consumers of ${unknown} work.`,
        unconsumed !== '' &&
          `No consumer is subscribed to ${unconsumed}. Start one, or set a limit by policy if you can accept losing old messages.`,
        delaying !== '' &&
          `No consumer is subscribed to ${delaying}, where messages are dead-lettered when they expire. If a consumer is missing, start it. If the messages only wait for a retry, add no consumer or length limit: find out why so many are retried.`,
        others !== '' && advice[check](others),
        check === 'queue-length' && hasConsumers && listConsumers(),
      ),
    },
  ];
}

const advice = {
  'queue-length': (names: string) =>
    `If the consumers of ${names} work, add more or faster ones, or a limit by policy if you can accept losing old messages.`,
  unacknowledged: () =>
    lines(
      `Consumers take messages and do not acknowledge them: ${commandToType('list_channels', ['name', 'prefetch_count', 'messages_unacknowledged'])}`,
      'Let them acknowledge each message, and give them a prefetch. Restarting a stuck consumer returns its messages to the queue.',
    ),
} as const;

const listConsumers = (): string =>
  `List the consumers: ${commandToType('list_consumers', ['queue_name', 'user', 'peer_host', 'connection_name'], { 'all-vhosts': true })}`;

/** How a queue without consumers is used, or undefined if it has some. A delay queue has no consumer by design. */
export function withoutConsumers(queue: Queue): 'delay' | 'polled' | 'unread' | undefined {
  if (queue.consumers !== 0) return undefined;
  if ((rateOf(queue.message_stats, 'deliver_get') ?? 0) > 0) return 'polled';
  const policy = asRecord(queue.effective_policy_definition);
  const { exchange } = deadLetterRoute(queue.arguments, policy);
  return exchange !== undefined && Number.isFinite(limitOf('message-ttl', queue.arguments, policy))
    ? 'delay'
    : 'unread';
}

export function unconsumedOutcome(queues: readonly Queue[], limits: Thresholds): Outcome {
  const sorted = queues.toSorted((a, b) => (b.messages ?? 0) - (a.messages ?? 0));
  const [longest] = sorted;
  if (longest === undefined) return outcome([]);
  const shown = joinTexts(
    sorted,
    (queue) =>
      `${queueName(queue.vhost, queue.name)} (${formatNumber(queue.messages ?? 0)}, and ${formatNumber(rateOf(queue, 'messages') ?? 0)} more a second)`,
  );
  const publishers = commandToType('list_connections', [], { 'group-clients': true, sort: '-publish_rate' });
  return noteOrFinding(limits, {
    check: 'unconsumed',
    value: longest.messages ?? 0,
    objects: queueSubjects(sorted),
    problem: `queues grow and have no consumer: ${shown}`,
    advice: lines(
      `Start their consumers. If these run, see whether the broker refuses them: ${commandToType('doctor')}`,
      `See who publishes: ${publishers}`,
    ),
  });
}
