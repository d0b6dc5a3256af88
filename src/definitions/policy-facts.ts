// The facts by which policy writes are judged: from HTTP, or from one question to a node.

import { parseJson } from '../api/json.ts';
import type { ManagementApi } from '../api/management-api.ts';
import { narrowedTo } from '../api/name-filter.ts';
import { listPolicies, type Policy, type PolicyKind } from '../api/policies.ts';
import { listQueues, type Queue } from '../api/queues.ts';
import { type Exchange, exchangeItems } from '../api/topology.ts';
import { collectItems } from '../async/items.ts';
import { CheckFailed, NotFound } from '../errors.ts';
import {
  type ContentsByQueue,
  contentsQuestion,
  type FreshCounts,
  numbersIn,
  readContents,
  readInVhosts,
} from './queue-contents.ts';
import type { Tightening } from './queue-limits.ts';

/** The lists may include other virtual hosts, and have nothing of one that does not exist. */
export interface PolicyFacts {
  version(): Promise<string>;
  policies(kind: PolicyKind, vhosts: readonly string[]): Promise<readonly Policy[]>;
  /** May omit the queues that match none of the patterns. */
  queues(vhosts: readonly string[], patterns: readonly string[]): Promise<readonly Queue[]>;
  exchanges(vhosts: readonly string[]): Promise<readonly Exchange[]>;
  contents(wanted: readonly Tightening[]): Promise<ContentsByQueue>;
}

export const factsOverHttp = (
  api: ManagementApi,
  version: () => Promise<string>,
  fresh?: FreshCounts,
): PolicyFacts => ({
  version,
  policies: (kind, vhosts) => readInVhosts(vhosts, (vhost) => listPolicies(api, vhost, kind).catch(noneIfMissing)),
  queues: (vhosts, patterns) => {
    const selections = patterns.map((source) => ({ source }));
    const list = (vhost?: string) =>
      listQueues(narrowedTo(api, 'queues', selections), vhost, ['type', 'arguments', 'policy']);
    return readInVhosts(vhosts, (vhost) => list(vhost).catch(noneIfMissing));
  },
  exchanges: (vhosts) =>
    readInVhosts(vhosts, (vhost) =>
      collectItems(exchangeItems(api, vhost, ['name', 'arguments', 'policy'])).catch(noneIfMissing),
    ),
  contents: (wanted) => readContents(api, wanted, fresh),
});

function noneIfMissing(error: unknown): readonly never[] {
  if (error instanceof NotFound) return [];
  throw error;
}

/**
 * Asks for the facts about the queues that a write can reach: those that match its pattern, or that of the policy which it
 * replaces. Without `write`, those of all mirroring policies. Exchanges come only if a policy has an alternate exchange.
 * Its fields are Erlang expressions.
 */
export const factsQuestion = (write?: Readonly<Record<'vhost' | 'name' | 'pattern', string>>): string => `
  Vhosts = ${write ? `[V || V <- [${write.vhost}], rabbit_vhost:exists(V)]` : 'rabbit_vhost:list_names()'},
  [Own, Operator] = [[maps:from_list(P) || V <- Vhosts, P <- rabbit_policy:List(V)] || List <- [list_formatted, list_formatted_op]],
  Patterns = [${write ? `{V, ${write.pattern}} || V <- Vhosts` : ''}] ++
    [{V, P} || #{vhost := V, pattern := P, name := N, definition := D} <- Own ++ Operator,
      ${write ? `N =:= ${write.name}` : 'binary:match(iolist_to_binary(D), <<"ha-mode">>) =/= nomatch'}],
  IsReached = fun(Vh, Na) ->
    lists:any(fun({In, Pattern}) -> In =:= Vh andalso (catch re:run(Na, Pattern, [{capture, none}])) =:= match end, Patterns)
  end,
  Measure = ${contentsQuestion},
  NameOf = fun(undefined) -> null; (Policy) -> proplists:get_value(name, Policy) end,
  Queues = [#{vhost => V, name => N, type => amqqueue:get_type(R), contents => Measure(R),
      policy => NameOf(amqqueue:get_policy(R)), operator_policy => NameOf(amqqueue:get_operator_policy(R)),
      arguments => maps:from_list([{K, A} || {K, _, A} <- amqqueue:get_arguments(R),
        re:run(K, "^x-(max-|overflow|expires|dead-letter-(exchange|strategy))") =/= nomatch, is_number(A) orelse is_binary(A)])}
    || V <- Vhosts, R <- rabbit_amqqueue:list(V), {resource, _, _, N} <- [amqqueue:get_name(R)], IsReached(V, N)],
  Exchanges = [#{vhost => V, name => N, policy => case rabbit_policy:name(X) of none -> null; Has -> Has end,
      arguments => maps:from_list([{K, A} || {<<"alternate-exchange">> = K, _, A} <- Args, is_binary(A)])}
    || V <- Vhosts, lists:any(fun(#{definition := D}) -> binary:match(iolist_to_binary(D), <<"alternate-exchange">>) =/= nomatch end, Own),
      X <- rabbit_exchange:list(V), [{_, {resource, _, _, N}}, {_, Args}] <- [rabbit_exchange:info(X, [name, arguments])]],
  AsText = fun(All) -> [P#{definition := iolist_to_binary(maps:get(definition, P))} || P <- All] end,
  io:put_chars(["facts ", base64:encode(iolist_to_binary(rabbit_json:encode(#{version => iolist_to_binary(rabbit_misc:version()),
    policies => AsText(Own), 'operator-policies' => AsText(Operator), queues => Queues, exchanges => Exchanges}))), "\\n"])`;

type StoredPolicy = Omit<Policy, 'definition'> & { readonly definition: string };
type Answer = Record<PolicyKind, readonly StoredPolicy[]> & {
  readonly version: string;
  readonly queues: Queue[];
  readonly exchanges: Exchange[];
};

/** Reads what `factsQuestion` has printed. Throws CheckFailed. */
export function factsFromNode(output: string): PolicyFacts {
  const [, packed] = /^facts (\S+)$/m.exec(output) ?? [];
  if (packed === undefined) throw new CheckFailed('the node has not listed its policies and queues');
  const answer: Answer = JSON.parse(Buffer.from(packed, 'base64').toString());
  return {
    version: async () => answer.version,
    policies: async (kind) =>
      answer[kind].map((policy) => ({
        ...policy,
        definition: parseJson(policy.definition) as Record<string, unknown>,
      })),
    queues: async () => answer.queues,
    exchanges: async () => answer.exchanges,
    contents: async (wanted) => new Map(wanted.map((one) => [one, numbersIn(one.queue.contents)])),
  };
}
