// An auto-delete queue ends with its last consumer, so closing connections can delete a backlog.

import { setTimeout as sleep } from 'node:timers/promises';
import { queueConsumerItems } from '../api/connections.ts';
import { AccessRefused } from '../api/errors.ts';
import { listQueues } from '../api/queues.ts';
import { collectItems } from '../async/items.ts';
import type { Context } from '../cli/declaration/context.ts';
import { evaluateOnAnyNode } from '../cli/fallback/evaluate.ts';
import { NotFound } from '../errors.ts';
import { counted } from '../format/prose.ts';
import { type Loss, queueObject } from '../queues/loss.ts';
import { commandToType } from '../text/advice.ts';
import { decodeObjectKey, objectKey } from '../text/object-key.ts';

/** The connection of a consumer. Only a node knows its pid. */
type Client = Readonly<Partial<Record<'vhost' | 'name' | 'user' | 'node' | 'pid', string | undefined>>>;

interface Consumed {
  readonly vhost: string;
  readonly name: string;
  readonly ready: number;
  readonly messages: number;
  readonly clients: readonly Client[];
}

export type ClosingContext = Pick<Context<unknown, unknown>, 'cluster' | 'settings' | 'nodeTool' | 'signal'>;

/**
 * The `sideEffects` of closing the selected connections. Watches a queue for 3 s, to tell a backlog from traffic. Pass
 * `vhost` if they are all in one.
 */
export async function closingLosses(
  context: ClosingContext,
  isClosed: (client: Client) => boolean,
  httpError: unknown,
  vhost?: string,
): Promise<readonly Loss[]> {
  const ask = async () =>
    (await (httpError === undefined ? overHttp(context, vhost || undefined) : onNode(context, httpError))).filter(
      // Each consumer may be working on one message.
      ({ ready, messages, clients }) => clients.every(isClosed) && (ready > 0 || messages > clients.length),
    );
  let waiting = await ask();
  for (let seconds = 0; seconds < 3 && waiting.length > 0; seconds++) {
    await sleep(1000, undefined, { signal: context.signal });
    const earlier = new Map(waiting.map((queue) => [objectKey(queue), queue.messages]));
    waiting = (await ask()).filter(
      (queue) => earlier.has(objectKey(queue)) && (queue.ready > 0 || queue.messages === earlier.get(objectKey(queue))),
    );
  }
  return waiting.map(({ vhost, name, messages }) => ({
    object: queueObject(vhost, name),
    effect: `loses ${counted(messages, 'message')}, because the queue is auto-delete and loses its last consumer`,
    avoid: `Let the consumers take these messages first: ${commandToType('await-queue', [name], { vhost, empty: true })}`,
  }));
}

/** An administrator can close the connections of a virtual host whose own lists refuse it, so a refusal proves nothing. */
async function overHttp(context: ClosingContext, only: string | undefined): Promise<readonly Consumed[]> {
  try {
    return await listConsumed(context, only);
  } catch (error) {
    if (only === undefined || !(error instanceof NotFound || error instanceof AccessRefused)) throw error;
    return listConsumed(context, undefined);
  }
}

/** Most clusters have no such queue, and need only the first list. */
async function listConsumed(
  { cluster: { api } }: ClosingContext,
  only: string | undefined,
): Promise<readonly Consumed[]> {
  const list = async (...more: readonly string[]) =>
    (await listQueues(api, only, ['auto_delete', 'exclusive', ...more])).filter(
      (queue) => queue.auto_delete && !queue.exclusive,
    );
  const withCounts = (await list()).length === 0 ? [] : await list('messages', 'messages_ready');
  const filled = withCounts.filter(({ messages }) => messages);
  if (filled.length === 0) return [];
  const consumers = await collectItems(queueConsumerItems(api, only, ['queue']));
  const byQueue = Map.groupBy(consumers, ({ queue }) => objectKey(queue ?? {}));
  return filled.flatMap(({ vhost = '', name = '', messages = 0, messages_ready: ready = 0 }) => {
    const clients = byQueue
      .get(objectKey({ vhost, name }))
      ?.map(({ channel_details: { connection_name: name, user, node } = {} }) => ({ vhost, name, user, node }));
    return clients ? { vhost, name, ready, messages, clients } : [];
  });
}

/** A consumer of another protocol than AMQP 0-9-1 has no channel, and is known by its node alone. */
async function onNode(context: ClosingContext, httpError: unknown): Promise<readonly Consumed[]> {
  const expression = `Channels = lists:append([rpc:call(N, ets, tab2list, [channel_created]) || N <- [node() | nodes()],
      rpc:call(N, rabbit, is_running, [], 5000) =:= true]),
    Client = fun(Pid) -> [atom_to_list(node(Pid)) | case lists:keyfind(Pid, 1, Channels) of
      {_, Info} -> [[0, proplists:get_value(user, Info)], [0, rabbit_misc:pid_to_string(proplists:get_value(connection, Info))],
        [0, re:replace(proplists:get_value(name, Info), " [(][0-9]+[)]$", "")]];
      _ -> []
    end] end,
    Word = fun(Text) -> [" ", base64:encode(iolist_to_binary(Text))] end,
    io:put_chars([["consumed", Word([Vhost, 0, Name]), io_lib:format(" ~w ~w", [Ready, All]),
        [Word(Client(element(1, C))) || C <- Consumers], 10] ||
      Q <- rabbit_amqqueue:list(), amqqueue:is_auto_delete(Q), not is_pid(amqqueue:get_exclusive_owner(Q)),
      {resource, Vhost, queue, Name} <- [amqqueue:get_name(Q)],
      [{_, Ready}, {_, All}] <- [catch rabbit_amqqueue:info(Q, [messages_ready, messages])], is_integer(All), All > 0,
      [_ | _] = Consumers <- [catch rabbit_amqqueue:consumers(Q)]])`;
  const decode = (word = '') => Buffer.from(word, 'base64').toString().split('\0');
  const answer = await evaluateOnAnyNode(context, { expression, httpError, isQuick: true });
  return [...answer.matchAll(/^consumed (\S+) (\d+) (\d+) (.+)$/gm)].map(([, key, ready, messages, words = '']) => {
    const { vhost, name } = decodeObjectKey(key ?? '');
    const clients = words
      .split(' ')
      .map(decode)
      .map(([node, user, pid, name]) => ({ vhost, node, user, pid, name }));
    return { vhost, name, ready: Number(ready), messages: Number(messages), clients };
  });
}
