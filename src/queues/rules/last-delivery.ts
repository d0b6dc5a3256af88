// A quorum queue drops or dead-letters a message that is requeued after its last delivery. No client sees that beforehand.

import { systemClock } from '../../async/clock.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import { asUnknown } from '../../errors.ts';
import { counted } from '../../format/prose.ts';
import { commandToType, lines } from '../../text/advice.ts';
import { askQueues } from '../ask-queues.ts';
import type { Loss } from '../loss.ts';
import { type CountRequest, countMessages, totalMessages } from '../message-counts.ts';
import { type DeliveryLimit, raiseLimitAdvice } from './delivery-limit.ts';

/** The first `count` messages of a queue with a delivery limit. */
export interface Look extends DeliveryLimit {
  readonly vhost: string;
  readonly queue: string;
  readonly count: number;
}

/** Returns how many of the messages are on their last delivery; undefined if no node can be asked. Throws API errors. */
export async function countLastDeliveries(cluster: Cluster, look: Look): Promise<number | undefined> {
  const node = await cluster.answering();
  if (look.limit === 0) {
    const messages = await countAll(cluster, look, { node, sleep: systemClock.sleep });
    return messages && Math.min(messages, look.count);
  }
  const queue = { vhost: look.vhost, name: look.queue };
  const answers = await askQueues(node, [queue], question(look)).catch(asUnknown);
  const [spent] = answers?.(queue) ?? [];
  return spent === undefined ? undefined : Number(spent);
}

/** Returns the loss if the messages are requeued. `spent` is from `countLastDeliveries`. Throws API errors. */
export async function requeueLosses(cluster: Cluster, look: Look, spent: number | undefined): Promise<readonly Loss[]> {
  if (spent === 0 || (spent === undefined && (await isEmpty(cluster, look)))) return [];
  const { vhost, queue, limit, definition } = look;
  const effect =
    spent === undefined
      ? `requeuing drops or dead-letters each message that has reached the delivery limit of ${limit}, and only the node tool can tell whether one has`
      : `requeuing drops or dead-letters ${counted(spent, 'message')} that ${spent === 1 ? 'has' : 'have'} reached the delivery limit of ${limit}`;
  const avoid = lines(
    spent !== undefined && `To look without requeuing: ${commandToType('peek', [queue, '1'], { vhost })}`,
    raiseLimitAdvice(vhost, { name: queue, definition, deliveryLimit: limit }, (await cluster.version()).rabbitmq),
    `To move the messages to a file instead: ${commandToType('dump-messages', [queue], { vhost, remove: true, file: 'FILE' })}`,
  );
  return [{ object: `queue "${queue}" in virtual host "${vhost}"`, effect, avoid }];
}

type Named = Pick<Look, 'vhost' | 'queue'>;

const countAll = async ({ api }: Cluster, { vhost, queue }: Named, how: CountRequest) =>
  totalMessages(await countMessages(api, { vhost, named: queue, expected: 1, ...how }));

/** Waits for the count of a quorum queue only if that has been 0. */
export const isEmpty = async (cluster: Cluster, look: Named): Promise<boolean> =>
  (await countAll(cluster, look, { acceptsLag: true })) === 0 &&
  (await countAll(cluster, look, { sleep: systemClock.sleep })) === 0;

/**
 * Only the returned messages have been delivered before, and they come first. They are the fifth field of the state of
 * rabbit_fifo, or in 3.8 the sixth. In every version, the first map inside a message has its counts.
 */
const question = ({ limit, count, countsNacks }: Look): string => `fun(Q) ->
  Field = fun(N) -> {ok, {_, Value}, _} = ra:local_query(amqqueue:get_pid(Q), {erlang, element, [N]}), Value end,
  Returned = lqueue:to_list(case Field(5) of Number when is_integer(Number) -> Field(6); Found -> Found end),
  Deliveries = fun
    Find(#{${countsNacks ? 'acquired_count' : 'delivery_count'} := N}) -> N;
    Find(#{delivery_count := N}) -> N;
    Find([Head | Tail]) -> max(Find(Head), Find(Tail));
    Find({Head, Tail}) -> max(Find(Head), Find(Tail));
    Find(_) -> 0
  end,
  Taken = ${Number.isFinite(count) ? `lists:sublist(Returned, ${count})` : 'Returned'},
  integer_to_list(length([M || M <- Taken, Deliveries(M) >= ${limit}]))
end`;
