// Finds queues whose consumers make no progress: they get nothing, acknowledge nothing, requeue for ever, or one takes everything.

import { type Connection, type Consumer, isActiveConsumer } from '../../api/connections.ts';
import type { Queue } from '../../api/queues.ts';
import { filterObjects, rateOf } from '../../api/shapes.ts';
import { CheckFailed } from '../../errors.ts';
import { connectionsOf } from '../facts/connections.ts';
import { flowOf, growthOf, samplesOf, totalOf } from '../facts/flows.ts';
import type { AnsweringNode, Snapshot } from '../facts/snapshot.ts';
import { mergeOutcomes } from '../finding.ts';
import type { Doubts } from './backlogs.ts';
import { type Stuck, type StuckCheck, stuckChecks, stuckOutcomes, type Worker } from './stuck-texts.ts';
import { examineSuspects, type SharedReads } from './suspects.ts';

const seconds = 60;
/** A consumer that holds fewer messages keeps little from the others. */
const leastHoard = 10;

/** Judges the suspects by their last minute. `doubts` has those that it did not clear. */
export async function judgeStuck(member: AnsweringNode, snapshot: Snapshot, reads: SharedReads, all: readonly Queue[]) {
  const { found, unknown, gap } = await examineSuspects(
    all.toSorted((a, b) => lengthOf(b) - lengthOf(a)),
    {
      most: 20,
      which: 'the 20 longest queues with slow consumers',
      checksOf: (queue) => [...stuckChecks, ...(mayBeUnserved(queue) ? ['unaccounted' as const] : [])],
    },
    (queue) => examine(reads, queue, () => connectionsOf(snapshot, member)),
  );
  const doubts: Doubts = new Map([
    ...found.map(({ queue }) => [queue, 'stuck'] as const),
    ...unknown.map((queue) => [queue, 'unknown'] as const),
  ]);
  return { outcome: mergeOutcomes([...stuckOutcomes(found, snapshot.limits), gap]), doubts };
}

const lengthOf = ({ messages = 0 }: Queue): number => messages;

/** Messages wait, none move, and a consumer may hold none. */
export const mayBeUnserved = (queue: Queue): boolean =>
  (queue.messages_ready ?? 0) > 0 &&
  (queue.consumers ?? 0) > (queue.messages_unacknowledged ? 1 : 0) &&
  !rateOf(queue.message_stats, 'deliver_get') &&
  !rateOf(queue.message_stats, 'ack');

/** The present rates cover about 5 s, so they prove nothing. */
export function mayBeStuck(queue: Queue): boolean {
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

/** Lists channels and connections only if the queue seems stuck. */
async function examine(
  reads: SharedReads,
  queue: Queue,
  listConnections: () => Promise<readonly Connection[]>,
): Promise<readonly Stuck[]> {
  const recent = await reads.lasting(queue, seconds);
  const consumers = filterObjects<Consumer>([recent.consumer_details].flat());
  const isActive = (consumer: Consumer) => isActiveConsumer(consumer, recent);
  const symptom = symptomOf(recent, consumers.filter(isActive));
  const stands = standsStill(queue, recent);
  if (symptom === undefined && !stands) return [];
  const [channels, connections] = await Promise.all([reads.channels(), listConnections()]);
  const all = consumers.map((consumer): Worker => {
    const { name, connection_name: id = '', user = '' } = consumer.channel_details ?? {};
    const connection = connections.find((one) => one.name === id) ?? { name: id, user };
    return { consumer, connection, channel: channels.find((one) => one.name === name) };
  });
  const active = all.filter(({ consumer }) => isActive(consumer));
  // A consumer that hands over to another is no longer active, and still holds its messages.
  const serving = active.length > 0 ? active : all;
  const free = stands ? serving.filter((one) => isFree(one, recent)) : [];
  if (free.length > 0) return [{ check: 'unaccounted', queue, recent, culprits: free }];
  const culprits = symptom === undefined ? [] : culpritsOf(symptom, serving, recent.messages_unacknowledged ?? 0);
  if (symptom !== undefined && culprits.length > 0) return [{ check: symptom, queue, recent, culprits }];
  if (serving.every(({ channel }) => channel !== undefined)) return [];
  throw new CheckFailed('the server counts only the acknowledgements of AMQP 0-9-1 and STOMP');
}

/** Messages have waited in every sample, and none has moved. The list is up to 5 s newer than the samples. */
function standsStill(queue: Queue, recent: Queue): boolean {
  const amountsOf = (name: string) => samplesOf(recent, name).map(({ sample }) => sample);
  const [ready, held] = [amountsOf('messages_ready'), amountsOf('messages_unacknowledged')];
  const [{ sample: delivered = 0 } = {}] = samplesOf(recent.message_stats, 'deliver_get');
  return (
    ready.length > 1 &&
    Math.min(...ready) > 0 &&
    Math.min(...ready) <= (queue.messages_ready ?? 0) &&
    held.every((amount) => amount === queue.messages_unacknowledged) &&
    flowOf(recent.message_stats, 'deliver_get', 'ack').count === 0 &&
    totalOf(queue.message_stats, 'deliver_get') <= delivered
  );
}

/** Whether nothing on the side of a consumer keeps the next message from it. */
function isFree({ consumer, channel, connection }: Worker, queue: Queue): boolean {
  // A channel that has not reported its consumer has not reported its deliveries either.
  if (!channel?.consumer_count) return false;
  // The client sets the pace, by its credit or by reading slowly from a full socket.
  if (consumer.arguments?.['x-credit'] !== undefined || Number(connection.send_pend) > 0) return false;
  const holdsNone = queue.messages_unacknowledged === 0;
  // The next single active consumer waits until the one before has settled its messages.
  if (queue.arguments?.['x-single-active-consumer'] && !holdsNone) return false;
  // A classic queue also obeys a prefetch for the whole channel, which newer servers do not show.
  return (
    totalOf(channel, 'messages_unacknowledged', 'acks_uncommitted') === 0 || (queue.type === 'quorum' && holdsNone)
  );
}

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
