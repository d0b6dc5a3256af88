import { CheckFailed } from '../errors.ts';
import type { ToolNode } from './ask-queues.ts';

/** A queue or stream that does not survive without a member. */
export interface QueueLoss {
  readonly vhost: string;
  readonly name: string;
  readonly loses: 'copy' | 'majority';
}

export interface ForgetLosses {
  /** RabbitMQ runs on the member, so it cannot be forgotten yet. */
  readonly runs: boolean;
  readonly queues: readonly QueueLoss[];
}

/**
 * Asks a running node what forgetting `member` costs. It uses the node tool, as forget_cluster_node does, and so sees all
 * virtual hosts without a login. Throws CheckFailed and the errors of `Node.tool`.
 */
export async function readForgetLosses(node: ToolNode, member: string): Promise<ForgetLosses> {
  const gone = `Gone = binary_to_atom(base64:decode("${Buffer.from(member).toString('base64')}"), utf8)`;
  const words = ['eval', `${gone}, ${expression}`];
  const { code, stdout } = await node.tool('rabbitmqctl', words, { quiet: true, deadline: 120_000 });
  if (code !== 0 || !/^losses_listed$/m.test(stdout))
    throw new CheckFailed(`the node tool could not list the queues on ${node.name} (code ${code})`);
  const queues = [...stdout.matchAll(/^loses (copy|majority) \w+ (\S+) (\S*)$/gm)].map(
    ([, loses, vhost = '', name = '']): QueueLoss => ({
      vhost: decode(vhost),
      name: decode(name),
      loses: loses === 'copy' ? 'copy' : 'majority',
    }),
  );
  return { runs: /^runs true$/m.test(stdout), queues };
}

const decode = (base64: string): string => Buffer.from(base64, 'base64').toString();

/**
 * With Mnesia, only `list_down` has the classic queues of a stopped node. A replica is removed only by a majority of
 * all replicas, to which the stopped node cannot contribute.
 */
const expression = `true = rabbit:is_running(),
  Running = [N || N <- [node() | nodes()], rpc:call(N, rabbit, is_running, [], 5000) =:= true],
  Down = lists:flatmap(fun rabbit_amqqueue:list_down/1, rabbit_vhost:list_names()),
  Queues = maps:from_list([{amqqueue:get_name(Q), Q} || Q <- Down ++ rabbit_amqqueue:list()]),
  Serves = fun
    (rabbit_quorum_queue, {Server, _}, N) -> is_pid(rpc:call(N, erlang, whereis, [Server], 5000));
    (_, _, _) -> true
  end,
  Copies = fun
    (Type, Q) when Type =:= rabbit_quorum_queue; Type =:= rabbit_stream_queue ->
      [{members, Members}] = Type:info(Q, [members]), Members;
    (_, Q) -> [amqqueue:qnode(Q) || amqqueue:get_exclusive_owner(Q) =:= none]
  end,
  Mirrors = fun(Q) -> try [node(P) || P <- amqqueue:get_sync_slave_pids(Q)] catch _:_ -> [] end end,
  io:put_chars([io_lib:format("loses ~s ~s ~s ~s~n",
      [case All of [_] -> copy; _ -> majority end, Type, base64:encode(Vhost), base64:encode(Name)]) ||
    {{resource, Vhost, queue, Name}, Q} <- lists:keysort(1, maps:to_list(Queues)),
    Type <- [amqqueue:get_type(Q)],
    All <- [Copies(Type, Q)],
    lists:member(Gone, All),
    [N || N <- Mirrors(Q), N =/= Gone, lists:member(N, Running)] =:= [],
    2 * length([N || N <- All -- [Gone], lists:member(N, Running), Serves(Type, amqqueue:get_pid(Q), N)]) =< length(All)]),
  io:format("runs ~s~n", [lists:member(Gone, Running)]),
  losses_listed.`.replace(/\n\s*/g, ' ');
