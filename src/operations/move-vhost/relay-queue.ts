// Passes the messages of one queue from one cluster to the other. Each is acknowledged only after its confirm.

import { withoutDeliveryCounts, withoutHeaders } from '../../amqp/added-headers.ts';
import { amqp10Losses, convertsAmqp10, isFromAmqp10 } from '../../amqp/amqp10.ts';
import { Confirms } from '../../amqp/confirms.ts';
import { countQueue } from '../../amqp/count-queue.ts';
import { LoadBudget } from '../../amqp/load-budget.ts';
import { MemoryGuard } from '../../amqp/memory-guard.ts';
import { QueueReader } from '../../amqp/read-queue.ts';
import type { AmqpSession, Delivery } from '../../amqp/session.ts';
import { fitsDefaultExchange } from '../../amqp/way-in.ts';
import { type Acceptance, asUnknown, CheckFailed, CliError, Interrupted } from '../../errors.ts';
import { shownName } from '../../format/visible.ts';
import { openEntrance } from '../../queues/rules/entrance.ts';
import { type QueueFacts, readReadySample } from '../../queues/rules/queue-facts.ts';
import { hasLimit } from '../../queues/rules/room.ts';
import { isAccepted } from '../../runs/engine/consent.ts';
import { hasFeature } from '../../versions/capabilities.ts';
import type { Side } from './side.ts';

/** A queue in one cluster, and the connection that serves it. */
export interface End {
  readonly side: Side;
  readonly session: AmqpSession;
  readonly queue: QueueFacts;
}

export interface RelayOptions {
  readonly count: number;
  /** Fetches each message, which makes no consumer and asks the leader of a quorum queue. */
  readonly polls: boolean;
  readonly signal: AbortSignal;
  readonly progressed: () => unknown;
  /** Told of the messages that have left the source, and whether one of them can expire by itself. */
  readonly moved: (messages: number, mayExpire: boolean) => void;
}

/** Moves `count` messages, or fewer if the queue runs empty. After a failure, the unconfirmed ones stay in the source. */
export async function relayQueue(
  from: End,
  to: End,
  { count, polls, signal, progressed, moved }: RelayOptions,
): Promise<void> {
  const { name, type, definition } = from.queue;
  const { api, vhost } = to.side;
  const loss = (finding: string, lead: string) => ({
    override: 'message-loss',
    findings: [`queue ${shownName(name)} ${finding}`],
    lead,
  });
  const dropsExcess = loss('drops what exceeds its length limit', 'To let this queue drop its oldest messages');
  const inexact = loss('gets inexact copies of messages', 'To copy such messages of this queue as nearly as possible');
  const allowsInexact = isAccepted(from.side.engine, inexact);
  const losesProperties = convertsAmqp10(from.side.version);
  const reader = new QueueReader(from.session, name, signal, await MemoryGuard.open(from.side.api, vhost, definition));
  const confirms = new Confirms(to.session, signal, from.side.position.timeout * 1000);
  const budget = isAccepted(from.side.engine, dropsExcess) ? undefined : budgetOf(to);
  let entrance: string | undefined;
  let mayExpire = false;
  /** The first and last delivery tag that are published and not acknowledged. */
  let open: { readonly first: number; last: number } | undefined;
  try {
    for await (const { deliveries, endsBatch } of reader.read(count, { polls })) {
      for (const delivery of deliveries) {
        const { tag, size, body, properties } = delivery;
        if (!allowsInexact) refuseInexact(delivery, losesProperties, inexact);
        const copy = type === 'quorum' ? withoutDeliveryCounts(delivery) : delivery;
        const message = hasBinaryCorrelation(delivery) ? withoutHeaders(copy, [correlationHeader]) : copy;
        const isDirect = message.exchange === '' && fitsDefaultExchange(name, message);
        if (!isDirect) entrance ??= await openEntrance(api, vhost, name);
        if (budget !== undefined && !budget.take(body.length)) {
          await confirms.awaitAll();
          await budget.recount(body.length, signal).catch((error: unknown) => {
            // A resume copies the policies again.
            const hint = `Raise the limit with a policy on ${from.side.record.from}.`;
            throw error instanceof CheckFailed ? Object.assign(error, { hint, accept: dropsExcess }) : error;
          });
        }
        if (!confirms.hasRoomFor(size)) await confirms.awaitRoomFor(size);
        confirms.publish(isDirect ? message : { ...message, exchange: entrance ?? '' }, tag, size);
        open ??= { first: tag, last: tag };
        open.last = tag;
        mayExpire ||= properties.expiration !== undefined;
      }
      if (deliveries.length > 0) progressed();
      if (!endsBatch || open === undefined) continue;
      await confirms.awaitAll();
      reader.remove();
      moved(open.last - open.first + 1, mayExpire);
      open = undefined;
    }
  } catch (error) {
    await confirms.awaitRest();
    const last = confirms.firstOpen ? confirms.firstOpen.line - 1 : (open?.last ?? 0);
    if (from.session.failure === undefined && open !== undefined && last >= open.first) {
      reader.removeUpTo(last);
      moved(last - open.first + 1, mayExpire);
    }
    // If these fail, the broker returns the messages itself.
    await from.session.flushAcks(name).catch(asUnknown);
    // A close keeps their order. A nack may not, but from 4.3 on it does not count against a delivery limit.
    if (from.queue.deliveryLimit !== undefined && !hasFeature(from.side.version, 'requeue_counts_as_delivery'))
      await reader.giveBack().catch(asUnknown);
    await from.session.close();
    if (error instanceof CliError && !(error instanceof Interrupted))
      error.message = `queue ${shownName(name)} keeps its other messages on ${from.side.name}: ${error.message}`;
    throw error;
  }
}

/** Runs `work` while the first `count` messages of the queue are unacknowledged, and then returns them to it. */
export async function whileHolding(
  { side, session, queue }: End,
  { count, polls, signal, progressed }: Omit<RelayOptions, 'moved'>,
  work: () => Promise<void>,
): Promise<void> {
  if (count === 0) return work();
  const guard = await MemoryGuard.open(side.api, side.vhost, queue.definition);
  const reader = new QueueReader(session, queue.name, signal, guard);
  try {
    for await (const _ of reader.read(count, { polls })) progressed();
    await work();
    await reader.giveBack();
  } catch (error) {
    await session.close();
    throw error;
  }
}

const correlationHeader = 'x-correlation-id';

/** Its copy would be a byte array, which crashes the connection of each MQTT subscriber that gets it. */
const hasBinaryCorrelation = ({ inexact, headerTypes }: Delivery): boolean =>
  inexact !== undefined && headerTypes?.[correlationHeader] === 'bytes';

/** A queue that refuses its excess needs no budget: the message then stays in the source. */
function budgetOf({ side, session, queue }: End): LoadBudget | undefined {
  if (!hasLimit(queue) || queue.refuses) return undefined;
  return new LoadBudget(queue.name, queue, {
    count: async () => (await countQueue(session, side, side.vhost, queue.definition)).ready,
    sample: () => readReadySample(side.api, side.vhost, queue.name),
  });
}

function refuseInexact(delivery: Delivery, losesProperties: boolean, accept: Acceptance): void {
  const isConverted = losesProperties && isFromAmqp10(delivery);
  if (delivery.inexact === undefined && !isConverted) return;
  const reason = delivery.inexact?.reasons.join('; ') ?? `it came over AMQP 1.0, and its copy lacks ${amqp10Losses}`;
  throw new CheckFailed(`the next message cannot be copied exactly: ${reason}`, {
    ...(hasBinaryCorrelation(delivery) && {
      hint: 'That is binary correlation data, as of MQTT 5, and a copy arrives without it. To keep it, abort, and let the consumers empty this queue before you move again.',
    }),
    accept,
  });
}
