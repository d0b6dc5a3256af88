import { unlessNotFound } from '../api/refusals.ts';
import { countQueues } from '../changes/matching-queues.ts';
import type { Context } from '../cli/declaration/context.ts';
import { erlangBinary, evaluateOnAnyNode } from '../cli/fallback/evaluate.ts';
import { counted } from '../format/prose.ts';
import { type Loss, queueObject } from '../queues/loss.ts';
import { type CountedQueue, countQuestion, messagesText } from '../queues/message-counts.ts';
import { copyLeftBehind } from '../queues/missing-replicas.ts';

type DeletionContext = Pick<Context<unknown, unknown>, 'cluster' | 'settings' | 'nodeTool'>;

/** One queue, or without a name the whole virtual host. */
interface Deletion {
  readonly vhost: string;
  readonly queue?: string | undefined;
}

/** The messages that a deletion or purge names. Returns undefined if HTTP or the node finds no such object. Throws API errors. */
export async function namedMessages(
  context: DeletionContext,
  { vhost, queue }: Deletion,
  httpError: unknown,
): Promise<readonly Loss[] | undefined> {
  const queues: readonly Pick<CountedQueue, 'name' | 'messages' | 'isLagging'>[] | undefined =
    httpError === undefined
      ? await unlessNotFound(countQueues(context, { vhost, named: queue, acceptsLag: true }))
      : await askNode(context, { vhost, queue }, countQuestion, httpError);
  if (queues === undefined || (queue !== undefined && queues.length === 0)) return undefined;
  return queues
    .filter(({ messages, isLagging }) => messages !== 0 || isLagging)
    .toSorted((a, b) => (b.messages ?? Infinity) - (a.messages ?? Infinity) || 0)
    .map(({ name, messages, isLagging }) => ({
      object: queueObject(vhost, name),
      effect:
        isLagging && messages !== undefined
          ? `${counted(messages, 'message')} some seconds ago`
          : messagesText(messages),
    }));
}

/** Without HTTP, the side effects that `src/queues/missing-replicas.ts` describes. */
export async function leftBehindByNode(
  context: DeletionContext,
  deletion: Deletion,
  httpError: unknown,
): Promise<readonly Loss[]> {
  const queues = await askNode(context, deletion, 'fun(_) -> "-" end', httpError);
  return queues.flatMap(({ name, isReplicated, away }) =>
    isReplicated || deletion.queue === undefined ? copyLeftBehind(deletion.vhost, name, away) : [],
  );
}

/** With Mnesia, only `list_down` has the classic queues of a stopped node. */
async function askNode(context: DeletionContext, { vhost, queue }: Deletion, count: string, httpError: unknown) {
  const expression = `Vhost = ${erlangBinary(vhost)}, Count = ${count},
    Cluster = try rabbit_nodes:list_members() catch error:undef -> rabbit_mnesia:cluster_nodes(all) end,
    Split = try rabbit_node_monitor:partitions() catch error:undef -> [] end,
    Away = [X || X <- Cluster, lists:member(X, Split) orelse not lists:member(X, [node() | nodes()])
      orelse rpc:call(X, rabbit, is_running, [], 5000) =/= true],
    Records = rabbit_amqqueue:list_down(Vhost) ++ rabbit_amqqueue:list(Vhost),
    io:put_chars([io_lib:format("queue ~s ~s [~s] ~s~n", [base64:encode(Name), Type,
        lists:join(",", [atom_to_list(X) || X <- Away, lists:member(X, Places)]), try Count(R) catch _:_ -> "-" end]) ||
      {{resource, _, queue, Name}, R} <- maps:to_list(maps:from_list([{amqqueue:get_name(X), X} || X <- Records])),
      ${queue === undefined ? 'true' : `Name =:= ${erlangBinary(queue)}`},
      Type <- [amqqueue:get_type(R)],
      Places <- [case Type of
        _ when Type =:= rabbit_quorum_queue; Type =:= rabbit_stream_queue -> element(2, hd(Type:info(R, [members])));
        _ -> [amqqueue:qnode(R)]
      end]])`;
  const answer = await evaluateOnAnyNode(context, { expression, httpError, isQuick: true });
  return [...answer.matchAll(/^queue (\S*) (\S+) \[(.*)\] (\d+)?/gm)].map(
    ([, name = '', type = '', away, messages]) => ({
      name: Buffer.from(name, 'base64').toString(),
      isReplicated: /quorum|stream/.test(type),
      away: away ? away.split(',') : [],
      messages: messages === undefined ? undefined : Number(messages),
    }),
  );
}
