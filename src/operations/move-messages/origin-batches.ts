import { withoutDeliveryCounts } from '../../amqp/added-headers.js';
import type { AmqpSession, Delivery, PublishOutcome } from '../../amqp/session.js';
import { getCurrentUser } from '../../api/users.js';
import { CheckFailed, TimedOut } from '../../errors.js';
import { withTimeLimit } from '../../runs/engine/wait-until.js';
import { bytesInFlight, declareEntrance } from '../../runs/steps/shovels.js';
import { alarmText } from './checks.js';
import { connect, type Origin, originOf, readMessages, returnAndClose } from './dead-letters.js';
import { checkHealth, type MoveRun, movePrefix } from './move-run.js';
import type { QueueFacts } from './queue-facts.js';
import { Room } from './room.js';

interface DeadLetter {
  readonly delivery: Delivery;
  readonly origin: Origin;
}

/** An alarm blocks the connection that publishes, so another one reads and acknowledges. */
interface Sessions {
  readonly reader: AmqpSession;
  readonly writer: AmqpSession;
}

const batchSize = 1000;

/**
 * Returns the planned number of dead letters to the planned origins. All other messages that it reads stay
 * unacknowledged until its end. Throws if an origin refuses a message, and the errors of AMQP.
 */
export async function returnToOrigins(run: MoveRun): Promise<void> {
  const { cluster, signal } = run.engine;
  const { vhost, source: name } = run.options;
  if (run.progress.batch !== undefined) await run.recount(run.progress.batch.size);
  if (run.left === 0) return;
  const [source] = await run.queues(name, ...run.targets);
  for (const queue of run.targets) await declareEntrance(run, vhost, entranceOf(run, queue), queue);
  const room = new Room(run);
  const reader = await connect(cluster, vhost, signal);
  let writer: AmqpSession | undefined;
  try {
    writer = await connect(cluster, vhost, signal);
    for await (const batch of readBatches(run, reader, source)) {
      for (const queue of new Set(batch.map(({ origin }) => origin.queue))) {
        const letters = batch.filter(({ origin }) => origin.queue === queue);
        while (letters.length > 0) {
          const part = letters.splice(0, await room.awaitRoom(queue, letters.length));
          await publish(run, { reader, writer }, queue, part);
          room.sent(queue, part.length);
        }
      }
    }
  } finally {
    await Promise.all([returnAndClose(reader, source), writer?.close()]);
  }
}

const entranceOf = ({ engine, targets }: MoveRun, queue: string): string =>
  `${movePrefix}${engine.run}.${targets.indexOf(queue)}`;

async function* readBatches(
  run: MoveRun,
  reader: AmqpSession,
  queue: QueueFacts,
): AsyncGenerator<readonly DeadLetter[]> {
  const source = queue.name;
  const [user, planned] = [await getCurrentUser(run.api), new Set(run.targets)];
  // The messages that the plan or a killed run held may not be ready again yet.
  const count = Math.max(run.before(source), (await reader.count(source)).ready);
  let [batch, bytes]: [DeadLetter[], number] = [[], 0];
  let skipped = 0;
  const wanted = () => ({ missing: Math.min(batchSize, run.left) - batch.length, skipped });
  for await (const delivery of readMessages(reader, queue, { count, wanted, signal: run.engine.signal })) {
    run.report();
    const origin = originOf(delivery, source, user);
    if (typeof origin === 'string' || !planned.has(origin.queue)) {
      skipped++;
      continue;
    }
    batch.push({
      delivery: queue.type === 'quorum' ? { ...delivery, ...withoutDeliveryCounts(delivery) } : delivery,
      origin,
    });
    bytes += delivery.body.length;
    if (wanted().missing > 0 && bytes < bytesInFlight) continue;
    yield batch;
    if (run.left === 0) return;
    [batch, bytes] = [[], 0];
  }
  yield batch;
}

/** Acknowledges each message when its origin has confirmed it, and stores the count. */
async function publish(run: MoveRun, { reader, writer }: Sessions, queue: string, letters: readonly DeadLetter[]) {
  await run.save({ batch: { size: letters.length, isSound: false } });
  if (reader.failure) throw reader.failure;
  const exchange = entranceOf(run, queue);
  const confirms = letters.map(async ({ delivery, origin: { routingKey } }): Promise<PublishOutcome> => {
    const outcome = await writer.publish({ ...delivery, exchange, routingKey });
    if (outcome === 'confirmed') reader.ack(delivery.tag);
    return outcome;
  });
  const results = await withTimeLimit(run.engine.clock, run.timeout, Promise.allSettled(confirms)).catch(
    async (cause) => {
      const reason = (await alarmText(run.api)) ?? `queue ${queue} has not confirmed its messages in ${run.timeout} s`;
      throw new TimedOut(reason, { hint: checkHealth(), cause });
    },
  );
  const outcomes = results.map((result) => {
    if (result.status === 'rejected') throw result.reason;
    return result.value;
  });
  // The answer shows that the broker has read the acknowledgements.
  await reader.count(run.options.source);
  const confirmed = outcomes.filter((outcome) => outcome === 'confirmed').length;
  await run.save({ moved: run.progress.moved + confirmed, batch: undefined });
  if (confirmed === letters.length) return;
  throw (
    writer.failure ??
    new CheckFailed(
      `queue ${queue} did not take ${letters.length - confirmed} of ${letters.length} messages, which stay in ${run.options.source}`,
      {
        hint: `It is full, stopped or deleted. ${checkHealth()}`,
      },
    )
  );
}
