// --to-origin and --filter use AMQP, because only a client can look at messages and leave a message in its place.
import { withoutDeliveryCounts } from '../../amqp/added-headers.ts';
import { disorderText, HeldMessages } from '../../amqp/held-messages.ts';
import { LowMemory, MemoryGuard } from '../../amqp/memory-guard.ts';
import { countForSearch, describeShortRead, strandedAdvice } from '../../amqp/search.ts';
import type { AmqpSession, Delivery, PublishOutcome } from '../../amqp/session.ts';
import { WayIn } from '../../amqp/way-in.ts';
import { CheckFailed, TimedOut } from '../../errors.ts';
import { openEntrance } from '../../queues/rules/entrance.ts';
import type { QueueFacts } from '../../queues/rules/queue-facts.ts';
import { withTimeLimit } from '../../runs/engine/wait-until.ts';
import { bytesInFlight } from '../../runs/steps/shovels.ts';
import { lines } from '../../text/advice.ts';
import { alarmText } from './checks.ts';
import { connect } from './count-origins.ts';
import { checkHealth, type MoveRun } from './move-run.ts';
import { type Origin, type OriginFacts, originOf, readMoveQueues, readOriginFacts } from './origins.ts';
import { Pace } from './pace.ts';
import { checkSearchLimit } from './search-limit.ts';

interface DeadLetter {
  readonly delivery: Delivery;
  readonly origin: Origin;
}

/** An alarm blocks the connection that publishes, so another one reads and acknowledges. */
interface Sessions {
  readonly reader: AmqpSession;
  readonly writer: AmqpSession;
  readonly held: HeldMessages;
  readonly wayIn: WayIn;
}

const batchSize = 1000;

/**
 * Returns the planned number of dead letters to the planned origins. All other messages that it reads stay
 * unacknowledged until its end. Throws if an origin refuses a message, and the errors of AMQP.
 */
export async function returnToOrigins(run: MoveRun): Promise<void> {
  const { cluster, signal } = run.engine;
  const { vhost, source: name, filter } = run.options;
  if (run.progress.batch !== undefined) await run.recount(run.progress.batch.size);
  if (run.left === 0) return;
  const [source] = await run.queues(name, ...run.targets);
  const facts = await readOriginFacts(cluster, run.options, await readMoveQueues(cluster, run.options));
  const [loss] = filter ? await checkSearchLimit(cluster, run.engine.plan.options, source, 1) : [];
  if (loss?.level === 'blocker')
    throw new CheckFailed(loss.problem, {
      hint: lines(loss.advice, 'To accept the loss, resume with --allow-message-loss.'),
    });
  const guard = await MemoryGuard.open(run.api, vhost, { name, type: source.type });
  const wayIn = new WayIn(run.api, vhost, (queue) => openEntrance(run.api, vhost, queue));
  const pace = new Pace(run);
  const reader = await connect(cluster, vhost, signal);
  const held = new HeldMessages(reader, source, guard, signal, facts.version);
  let writer: AmqpSession | undefined;
  try {
    writer = await connect(cluster, vhost, signal);
    // After a fault, the broker may not have noticed yet that the earlier connection is gone.
    const atStart = filter && (await countForSearch(reader, cluster, vhost, source));
    const sessions = { reader, writer, held, wayIn };
    for await (const batch of readBatches(run, sessions, source, facts)) {
      for (const queue of new Set(batch.map(({ origin }) => origin.queue))) {
        const letters = batch.filter(({ origin }) => origin.queue === queue);
        while (letters.length > 0) {
          const part = letters.splice(0, await pace.awaitRoom(queue, letters.length));
          await publish(run, sessions, queue, part);
          pace.sent(queue, part.length);
        }
      }
    }
    const taken = atStart && (atStart.taken ?? describeShortRead(name, held.count, atStart.ready));
    if (source.type === 'classic') await reader.flushAcks(name);
    if (!(await held.secureOrder({ maySpendDeliveries: filter !== undefined })))
      run.engine.emit({ event: 'warning', message: disorderText(name) });
    if (taken && run.left > 0)
      throw new CheckFailed(taken, {
        hint: lines(
          source.type === 'quorum' && strandedAdvice(),
          'Resume when the messages are ready again, or abort.',
        ),
      });
  } catch (cause) {
    if (!(cause instanceof LowMemory)) throw cause;
    throw new CheckFailed(cause.message, {
      hint: 'The broker needs this memory for the messages that stay. Resume when more memory is free, or abort and move all messages with --to.',
      cause,
    });
  } finally {
    await Promise.all([held.giveBack(), writer?.close()]);
  }
}

async function* readBatches(
  run: MoveRun,
  { reader, held }: Sessions,
  queue: QueueFacts,
  facts: OriginFacts,
): AsyncGenerator<readonly DeadLetter[]> {
  const source = queue.name;
  const planned = new Set(run.targets);
  // The messages that the plan or a killed run held may not be ready again yet.
  const count = Math.max(run.before(source), (await reader.count(source)).ready);
  let [batch, bytes]: [DeadLetter[], number] = [[], 0];
  let skipped = 0;
  const wanted = () => ({ missing: Math.min(batchSize, run.left) - batch.length, skipped });
  for await (const delivery of held.read(count, wanted)) {
    if (!facts.matches) run.report();
    else if (skipped % 100 === 0) run.report(`${run.progressText()}; passed ${skipped} that stay`);
    const origin = facts.matches?.(delivery) === false ? undefined : originOf(delivery, facts);
    if (origin === undefined || 'cause' in origin || !planned.has(origin.queue)) {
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

const asInOrigin = ({ delivery, origin: { exchange, routingKey, expiration } }: DeadLetter): Delivery => ({
  ...delivery,
  exchange,
  routingKey,
  properties: expiration === undefined ? delivery.properties : { ...delivery.properties, expiration },
});

/** Acknowledges each message when its origin has confirmed it, and stores the count. */
async function publish(
  run: MoveRun,
  { reader, writer, held, wayIn }: Sessions,
  queue: string,
  letters: readonly DeadLetter[],
) {
  const messages: Delivery[] = [];
  for (const message of letters.map(asInOrigin))
    messages.push({ ...message, exchange: wayIn.known(queue, message) ?? (await wayIn.find(queue, message)) });
  await run.save({ batch: { size: letters.length, isSound: false } });
  if (reader.failure) throw reader.failure;
  const confirms = messages.map(async (message): Promise<PublishOutcome> => {
    const outcome = await writer.publish(message);
    if (outcome === 'confirmed') held.remove(message);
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
