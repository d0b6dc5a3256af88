// Each unacknowledged message of a queue is on a channel. This finds queues that count more than the channels have.

import type { Consumer } from '../../api/connections.ts';
import type { Queue } from '../../api/queues.ts';
import { filterObjects, rateOf } from '../../api/shapes.ts';
import { commandToType, lines } from '../../text/advice.ts';
import { samplesOf, totalOf } from '../facts/flows.ts';
import { formatNumber, joinTexts, type Outcome, outcome, queueName, queueSubjects } from '../finding.ts';
import { examineSuspects, type SharedReads } from './suspects.ts';

const limit = { most: 10, which: 'the 10 queues that hold most', checksOf: () => ['unaccounted' as const] };

const unacknowledged = (counts: unknown): number => totalOf(counts, 'messages_unacknowledged', 'acks_uncommitted');
const sum = (all: readonly unknown[]): number => all.reduce<number>((total, one) => total + unacknowledged(one), 0);

/** Queues and channels report up to 5 s apart, so their counts can differ by this many messages. */
const inTransit = ({ message_stats: stats }: Queue): number =>
  5 * Math.max(rateOf(stats, 'deliver_get') ?? 0, rateOf(stats, 'ack') ?? 0);

/** `holding` has all queues with unacknowledged messages. */
export async function judgeOwnerless(reads: SharedReads, holding: readonly Queue[]): Promise<Outcome> {
  const suspects = holding
    .filter((queue) => queue.type === 'quorum' && unacknowledged(queue) > inTransit(queue))
    .toSorted((a, b) => unacknowledged(b) - unacknowledged(a));
  const { found, gap } = await examineSuspects(suspects.slice(0, limit.most), limit, async (queue) => {
    const { vhost = '/' } = queue;
    const recent = await reads.lasting(queue, 20);
    const amounts = samplesOf(recent, 'messages_unacknowledged').map(({ sample }) => sample);
    const least = Math.min(unacknowledged(recent), ...amounts);
    if (amounts.length < 2 || least <= inTransit(queue)) return [];
    const near = (await reads.channels()).filter((channel) => channel.vhost === vhost);
    const consumers = filterObjects<Consumer>([recent.consumer_details].flat());
    const names = new Set(consumers.map(({ channel_details: channel }) => channel?.name));
    const own = near.filter((one) => names.has(one.name) && one.messages_unacknowledged !== undefined);
    // Consumers of AMQP 1.0 and MQTT have no channel, and a new channel has no counts.
    if (names.size === 0 || own.length < names.size) return [];
    // A channel also holds what it got with basic.get, or before it cancelled its consumer.
    const others = near.filter(
      (one) => !names.has(one.name) && (!one.consumer_count || totalOf(one.message_stats, 'get') > 0),
    );
    const inVhost = sum(holding.filter((one) => one.vhost === vhost)) - sum(near);
    const count = Math.min(least - sum(own) - sum(others), inVhost);
    return count > inTransit(queue) ? [{ queue, count, consumers }] : [];
  });
  const [worst] = found;
  if (worst === undefined) return gap;
  const [fitting, ...alike] = worst.consumers.filter(({ prefetch_count: prefetch }) => prefetch === worst.count);
  const connection = alike.length === 0 ? fitting?.channel_details?.connection_name : undefined;
  const finding = {
    check: 'unaccounted',
    level: 'warning',
    value: worst.count,
    objects: queueSubjects(found.map(({ queue }) => queue)),
    problem: `queues count unacknowledged messages that no channel has: ${joinTexts(found, ({ queue, count }) => `${queueName(queue.vhost, queue.name)} (${formatNumber(count)})`)}`,
    advice: lines(
      'No client can acknowledge these messages. The queue keeps its log from the oldest of them on, which can fill the disk.',
      `Restart the consumers one at a time, which returns their messages to the queue. List the consumers: ${commandToType('list_consumers', ['queue_name', 'prefetch_count', 'user', 'peer_host', 'connection_name'], { vhost: worst.queue.vhost })}`,
      connection !== undefined &&
        `Begin with the consumer whose prefetch is ${worst.count}. Closing its connection also deletes its exclusive queues: ${commandToType('close_connection', [connection, 'stuck'])}`,
    ),
  } as const;
  return outcome([finding], gap.notChecked);
}
