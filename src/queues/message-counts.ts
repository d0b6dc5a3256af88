import type { ManagementApi } from '../api/management-api.ts';
import { narrowedTo } from '../api/name-filter.ts';
import { listEveryQueue, listQueues, type Queue } from '../api/queues.ts';
import { asUnknown } from '../errors.ts';
import { counted } from '../format/prose.ts';
import { askQueues, type ToolNode } from './ask-queues.ts';
import { isServing } from './shards.ts';

export interface CountRequest {
  /** The default is every virtual host that the user can see. */
  readonly vhost?: string | undefined;
  readonly only?: (queue: Queue) => boolean;
  /** Selects by name as well, so that the server need not send the other queues. */
  readonly named?: string | RegExp | undefined;
  /** How many queues `only` selects, if the caller has just listed them. This saves a list if all of them answer. */
  readonly expected?: number;
  /** A running node. Its tool asks the quorum queues and streams, which HTTP cannot do. A function is called only then. */
  readonly node?: ToolNode | (() => Promise<ToolNode>) | undefined;
  /** If the node tool cannot be used, allows a wait until the quorum queues have published their counts again. */
  readonly sleep?: (ms: number) => Promise<void>;
  /** Instead of that wait, returns what the quorum queues have published, marked with `isLagging`. */
  readonly acceptsLag?: boolean;
  /** Also counts the consumers of classic and quorum queues. Needs the node tool. */
  readonly withConsumers?: boolean;
}

export interface CountedQueue extends Pick<Queue, 'type' | 'state' | 'arguments' | 'exclusive'> {
  readonly name: string;
  readonly vhost: string;
  /** Ready and unacknowledged messages. Undefined if the queue is down or no source has a fresh count. */
  readonly messages: number | undefined;
  readonly consumers: number | undefined;
  /** `messages` may be as old as `quorumCountLagMs`. */
  readonly isLagging?: boolean;
}

/**
 * Lists queues with counts that were taken after this call began. Never reads the management statistics, which may be
 * off or as old as collect_statistics_interval. A classic queue answers over HTTP, a quorum queue needs `node` or
 * `sleep`, and a stream needs `node`. Throws API errors.
 */
export async function countMessages(whole: ManagementApi, request: CountRequest): Promise<readonly CountedQueue[]> {
  const { vhost, named, expected, node, sleep, withConsumers } = request;
  const api = narrowedTo(whole, 'queues', named === undefined ? [] : [named]);
  const hasName = ({ name = '' }: Queue) => (typeof named === 'string' ? name === named : (named?.test(name) ?? true));
  const only = (queue: Queue) => hasName(queue) && (request.only?.(queue) ?? true);
  const list = async () => (await listEveryQueue(api, vhost, columns, () => false)).filter(only);
  const answering = expected === undefined ? [] : (await listQueues(api, vhost, columns)).filter(only);
  const isComplete = answering.length === expected && answering.every(({ state }) => isServing(state));
  const queues = isComplete ? answering : await list();
  const toAsk = queues.filter(({ type }) => withConsumers || type !== 'classic');
  const via = toAsk.length > 0 && (typeof node === 'function' ? await node() : node);
  const answers = via ? await askQueues(via, toAsk, countQuestion).catch(asUnknown) : undefined;
  if (answers === undefined && request.acceptsLag)
    return queues.map((queue) => ({ ...fromTotals(queue, ['classic', 'quorum']), isLagging: queue.type === 'quorum' }));
  if (answers === undefined && sleep && queues.some(({ type, state }) => type === 'quorum' && isServing(state))) {
    await sleep(quorumCountLagMs);
    return (await list()).map((queue) => fromTotals(queue, ['classic', 'quorum']));
  }
  return queues.map((queue) => {
    const listed = fromTotals(queue, ['classic']);
    // The majority may have elected another leader.
    if (queue.state === 'minority') return listed;
    const [messages = listed.messages, consumers] = answers?.(queue)?.map(Number) ?? [];
    return { ...listed, messages, consumers };
  });
}

/** Two ticks of a quorum queue, which publishes its count on each. No key of rabbitmq.conf changes the tick. */
export const quorumCountLagMs = 11_000;

/** Undefined unless every queue has a count. */
export function totalMessages(queues: readonly { readonly messages?: number | undefined }[]): number | undefined {
  const counts = queues.map(({ messages }) => messages);
  return counts.every((count) => count !== undefined) ? counts.reduce((sum, count) => sum + count, 0) : undefined;
}

export const messagesText = (messages: number | undefined): string =>
  messages === undefined ? 'number of messages unknown' : counted(messages, 'message');

const columns = ['type', 'arguments', 'exclusive', 'messages', 'state'];

/** A queue that is down may report 0. */
function fromTotals(queue: Queue, freshTypes: readonly unknown[]): CountedQueue {
  const { name = '', vhost = '', type, state, messages } = queue;
  const isFresh = freshTypes.includes(type) && isServing(state) && typeof messages === 'number';
  return { ...queue, name, vhost, messages: isFresh ? messages : undefined, consumers: undefined };
}

/**
 * `list_queues` prints what a quorum queue or stream has published, and 0 before that. This reads the state of the
 * leader instead. Older versions of Ra lack member_overview/1.
 */
export const countQuestion = `fun(Q) ->
  Leader = amqqueue:get_pid(Q),
  Counts = case amqqueue:get_type(Q) of
    rabbit_quorum_queue ->
      #{leader_id := Leader, machine := #{num_messages := M, num_consumers := C}} =
        try element(2, ra:member_overview(Leader))
        catch error:undef -> proplists:get_value(ra_server_state, lists:last(element(4, sys:get_status(Leader))))
        end,
      [M, C];
    rabbit_stream_queue ->
      #{offset := Last, first_offset := First} =
        rpc:call(node(Leader), osiris_counters, overview, [{osiris_writer, amqqueue:get_name(Q)}], 5000),
      [Last + 1 - First];
    _ ->
      [{messages, M}, {consumers, C}] = rabbit_amqqueue:info(Q, [messages, consumers]),
      [M, C]
  end,
  lists:join(" ", [integer_to_list(N) || N <- Counts])
end`;
