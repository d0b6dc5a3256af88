// The queues and routes of a virtual host, over HTTP or from a node that has no management plugin.

import type { Queue } from '../../api/queues.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import { CheckFailed } from '../../errors.ts';
import { countQuestion } from '../message-counts.ts';
import type { Settings } from '../quorum/settings.ts';
import { recount } from './overflow.ts';
import { factsOf, type QueueFacts, readQueueFacts } from './queue-facts.ts';
import { type Routes, type RoutingExchange, readRoutes } from './routes.ts';

export interface VhostReader {
  routes(): Promise<Routes>;
  /** Those of the queues that exist. Their counts may lag. */
  queues(names: readonly string[]): Promise<readonly QueueFacts[]>;
  recount(queues: readonly QueueFacts[], withSizes: boolean): Promise<readonly QueueFacts[]>;
}

/** Returns the printed value of an Erlang expression. */
export type Evaluate = (expression: string) => Promise<string>;

export const httpReader = (cluster: Cluster, vhost: string): VhostReader => ({
  routes: () => readRoutes(cluster.api, vhost),
  queues: async (names) => [...(await readQueueFacts(cluster, vhost, names)).values()],
  recount: (queues, withSizes) => recount(cluster, vhost, queues, { withSizes }),
});

/** Knows no sizes, and takes every message for ready. */
export function nodeReader(cluster: Cluster, vhost: string, evaluate: Evaluate): VhostReader {
  const ask = async <T>(question: string, names: readonly string[] = []): Promise<readonly T[]> => {
    const input = Buffer.from(JSON.stringify([vhost, ...names])).toString('base64');
    const answer = await evaluate(`
      [Vhost | Names] = rabbit_json:decode(base64:decode(<<"${input}">>)),
      Plain = fun(Pairs) -> maps:from_list([{K, V} || {K, V} <- Pairs, is_binary(V) orelse is_number(V)]) end,
      {json, base64:encode(iolist_to_binary(rabbit_json:encode(${question})))}`);
    const json = /\{json,\s*<<"(.*)">>/s.exec(answer)?.[1];
    if (json === undefined) throw new CheckFailed(`the node did not describe the virtual host "${vhost}"`);
    return JSON.parse(Buffer.from(json, 'base64').toString());
  };
  return {
    routes: async () => new Map((await ask<RoutingExchange & { name: string }>(exchanges)).map((x) => [x.name, x])),
    async queues(names) {
      const rows = await ask<{ queue: Queue; policy: Settings; counts: string }>(queues, names);
      if (rows.length === 0) return [];
      const { rabbitmq } = await cluster.version();
      return rows.map(({ queue, policy, counts }) => {
        const messages = Number.parseInt(counts, 10);
        const known = Number.isInteger(messages) ? { messages, ready: messages } : undefined;
        return { ...factsOf(queue, policy, rabbitmq), counts: known };
      });
    },
    recount: async (current) => current,
  };
}

const exchanges = `[
  (Plain([{alternate, rabbit_policy:get_arg(<<"alternate-exchange">>, <<"alternate-exchange">>, X)}]))#{
    name => Name,
    type => element(3, X),
    bindings => [#{routing_key => Key, destination_type => Kind, destination => To} ||
      {binding, _, Key, {resource, _, Kind, To}, _} <- rabbit_binding:list_for_source(element(2, X))]} ||
  X <- rabbit_exchange:list(Vhost), {resource, _, _, Name} <- [element(2, X)], Name =/= <<>>]`;

const queues = `[#{
    queue => #{
      name => Name,
      type => amqqueue:get_type(Q),
      exclusive => is_pid(amqqueue:get_exclusive_owner(Q)),
      arguments => Plain([{K, V} || {K, _, V} <- amqqueue:get_arguments(Q)])},
    policy => Plain([Pair || Pairs <- [rabbit_policy:effective_definition(Q)], is_list(Pairs), Pair <- Pairs]),
    counts => try iolist_to_binary((${countQuestion})(Q)) catch _:_ -> <<>> end} ||
  Name <- Names, {ok, Q} <- [rabbit_amqqueue:lookup(rabbit_misc:r(Vhost, queue, Name))]]`;
