// Finds queues whose consumers make no progress: they acknowledge nothing, requeue for ever, or one takes everything.

import { type Channel, type Consumer, channelItems } from '../../api/connections.ts';
import { path } from '../../api/management-api.ts';
import { statisticsModeOf } from '../../api/overview.ts';
import type { Queue } from '../../api/queues.ts';
import { expectObject, filterObjects, rateColumns, rateOf } from '../../api/shapes.ts';
import { collectItems } from '../../async/items.ts';
import { CheckFailed, NotFound } from '../../errors.ts';
import { connectionsOf } from '../facts/connections.ts';
import { flowOf, growthOf, readStatisticsInterval, sampleQuery, samplesOf, totalOf } from '../facts/flows.ts';
import { queueWithoutStatistics, whyNoRates } from '../facts/missing-data.ts';
import { askEach } from '../facts/node-queries.ts';
import type { ScannedQueue } from '../facts/queue-scan.ts';
import type { AnsweringNode, Snapshot } from '../facts/snapshot.ts';
import { joinQueueNames, levelOf, mergeOutcomes, notChecked, type Outcome } from '../finding.ts';
import { type Stuck, type StuckCheck, stuckChecks, stuckOutcomes } from './stuck-texts.ts';

/** Each of these takes a request. */
const mostMeasured = 20;
const seconds = 60;
/** A consumer that holds fewer messages keeps little from the others. */
const leastHoard = 10;

export type Doubt = 'stuck' | 'unknown';
export type Doubts = ReadonlyMap<Queue, Doubt>;

/**
 * Collects suspects during the scan of all queues, and then judges them by their last minute. `judge` also returns
 * the suspects that it did not clear.
 */
export function stuckWatcher(member: AnsweringNode, snapshot: Snapshot) {
  const { limits, hasNotes } = snapshot;
  const isWanted = stuckChecks.some((check) => {
    const { warning } = limits[check];
    return warning !== undefined && (hasNotes || Number.isFinite(warning));
  });
  const suspects: Queue[] = [];
  const unknown: Queue[] = [];
  return {
    columns: rateColumns(['ack', 'deliver_get', 'redeliver'], 'consumers'),
    visit({ queue, hasStatistics }: ScannedQueue): void {
      if (queue.type === 'stream') return;
      if (!hasStatistics) unknown.push(queue);
      // The advice for a long queue depends on the result.
      else if (isSuspect(queue) && (isWanted || levelOf('queue-length', lengthOf(queue), limits) !== 'ok'))
        suspects.push(queue);
    },
    async judge(): Promise<{ readonly outcome: Outcome; readonly doubts: Doubts }> {
      if (statisticsModeOf(member.overview) !== 'rates')
        return { outcome: notChecked(stuckChecks, whyNoRates(member.overview)), doubts: new Map() };
      const sorted = suspects.toSorted((a, b) => lengthOf(b) - lengthOf(a));
      const { found, unchecked } = await askEach(sorted.slice(0, mostMeasured), examiner(member, snapshot));
      const failed = unchecked.filter(({ error }) => !(error instanceof NotFound));
      const rest = sorted.slice(mostMeasured);
      const gap = (queues: readonly Queue[], why: string) =>
        notChecked(queues.length === 0 ? [] : stuckChecks, `unknown for ${joinQueueNames(queues)}, because ${why}`);
      const reasons = [...new Set(failed.map(({ error }) => error.message))];
      const failedFor = (why: string) => failed.filter(({ error }) => error.message === why).map(({ node }) => node);
      return {
        outcome: mergeOutcomes([
          ...stuckOutcomes(found, limits),
          gap(unknown, queueWithoutStatistics),
          gap(rest, `only the ${mostMeasured} longest queues with slow consumers are measured`),
          ...reasons.map((why) => gap(failedFor(why), why)),
        ]),
        doubts: new Map<Queue, Doubt>([
          ...found.map(({ queue }) => [queue, 'stuck'] as const),
          ...[...rest, ...reasons.flatMap(failedFor)].map((queue) => [queue, 'unknown'] as const),
        ]),
      };
    },
  };
}

const lengthOf = ({ messages = 0 }: Queue): number => messages;

/** The present rates cover about 5 s, so they prove nothing. */
function isSuspect(queue: Queue): boolean {
  const { consumers = 0, messages_unacknowledged: held = 0, message_stats: counters } = queue;
  const acks = rateOf(counters, 'ack') ?? 0;
  const mayLoop = (rateOf(counters, 'redeliver') ?? 0) > acks;
  // Consumers that still take waiting messages make room for them, if only by rejecting.
  const takesMore = (rateOf(counters, 'deliver_get') ?? 0) > 0 && lengthOf(queue) > held;
  return consumers > 0 && ((held > 0 && acks === 0 && !takesMore) || mayLoop || mayBeHoarded(queue, acks * seconds));
}

/** No message is left for another consumer, and those that are held are more than a minute's work. */
const mayBeHoarded = ({ consumers = 0, messages, messages_unacknowledged: held = 0 }: Queue, acked: number): boolean =>
  consumers > 1 && held === messages && held >= leastHoard && held > acked;

/** Returns a function that judges a suspect. It lists channels and connections once, and only if a queue seems stuck. */
function examiner(member: AnsweringNode, snapshot: Snapshot) {
  const { api } = member.node;
  let interval: Promise<number> | undefined;
  let channels: Promise<readonly Channel[]> | undefined;
  return async (queue: Queue): Promise<readonly Stuck[]> => {
    const { vhost = '/', name = '' } = queue;
    interval ??= readStatisticsInterval(api);
    // Between two reports of the statistics, every counter stands still.
    const age = Math.max(seconds, (4 * (await interval)) / 1000);
    const query = { ...sampleQuery({ seconds: age, step: 5 }), lengths_age: age, lengths_incr: 5 };
    const recent: Queue = expectObject(api, await api.request('GET', path`queues/${vhost}/${name}`, { query }));
    const consumers = filterObjects<Consumer>([recent.consumer_details].flat()).filter(
      ({ active }) => active !== false,
    );
    const check = symptomOf(recent, consumers);
    if (check === undefined) return [];
    channels ??= collectItems(channelItems(api, channelColumns));
    const [listed, connections] = await Promise.all([channels, connectionsOf(snapshot, member)]);
    const byName = new Map(listed.map((channel) => [channel.name, channel]));
    const all = consumers.map((consumer) => ({ consumer, channel: byName.get(consumer.channel_details?.name) }));
    const culprits = culpritsOf(check, all, recent.messages_unacknowledged ?? 0).map(({ consumer }) => {
      const { connection_name: id = '', user = '' } = consumer.channel_details ?? {};
      const connection = connections.find((one) => one.name === id) ?? { name: id, user };
      return { connection, prefetch: consumer.prefetch_count };
    });
    if (culprits.length > 0) return [{ check, queue, recent, culprits }];
    if (all.every(({ channel }) => channel !== undefined)) return [];
    throw new CheckFailed('the server counts only the acknowledgements of AMQP 0-9-1 and STOMP');
  };
}

const channelColumns = ['name', 'messages_unacknowledged', 'message_stats.redeliver'];

function symptomOf(recent: Queue, consumers: readonly Consumer[]): StuckCheck | undefined {
  const { message_stats: counters, messages_unacknowledged: held = 0 } = recent;
  const [acked, delivered] = [flowOf(counters, 'ack').count, flowOf(counters, 'deliver').count];
  const again = flowOf(counters, 'redeliver');
  const amounts = samplesOf(recent, 'messages_unacknowledged').map(({ sample }) => sample);
  if (amounts.length < 2) throw new CheckFailed('the server has no samples');
  const repeated = again.times.length < 3 ? 0 : Math.min(delivered, again.count);
  const settled = Math.max(acked, -growthOf(recent, 'messages'));
  // After a restart, a consumer gets what it held once more. In a loop it gets it many times.
  if (repeated >= 0.8 * delivered && repeated > 2 * Math.max(1, settled, ...amounts)) return 'requeued';
  if (amounts.includes(0)) return undefined;
  // The server counts no rejections, so they show only as deliveries that are not held. The two are sampled 5 s apart.
  if (acked === 0 && delivered <= 1.25 * growthOf(recent, 'messages_unacknowledged')) return 'stalled';
  const hasRoom = consumers.some(({ prefetch_count: prefetch }) => !prefetch || prefetch >= 0.9 * held);
  return consumers.length > 1 && hasRoom && mayBeHoarded(recent, acked) ? 'hoarded' : undefined;
}

interface Worker {
  readonly consumer: Consumer;
  readonly channel: Channel | undefined;
}

const heldBy = ({ channel }: Worker): number => Number(channel?.messages_unacknowledged ?? 0);

/** The counts of a channel include all its queues, so they are upper limits. */
function culpritsOf(check: StuckCheck, all: readonly Worker[], held: number): readonly Worker[] {
  if (check === 'requeued') return all.filter(({ channel }) => totalOf(channel?.message_stats, 'redeliver') > 0);
  const holders = all.filter((one) => one.consumer.ack_required && heldBy(one) > 0);
  if (check === 'stalled') return holders;
  const [first, ...others] = holders.toSorted((a, b) => heldBy(b) - heldBy(a));
  const heldByOthers = others.reduce((sum, one) => sum + heldBy(one), 0);
  return first && heldBy(first) >= 0.9 * held && heldByOthers <= 0.1 * held ? [first] : [];
}
