// A consistent-hash exchange numbers its buckets in the order in which the bindings were made, and a key belongs to a
// number. Removing a binding closes the gap. Only the node tool shows that order, with Mnesia as with Khepri.

import type { Binding } from '../../api/topology.ts';
import { joinNames } from '../../checks/finding.ts';
import type { Verdict } from '../../checks/preflight/verdict.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import type { Override } from '../../cluster/stored-runs/run-options.ts';
import { CliError } from '../../errors.ts';
import type { Routes } from '../../queues/rules/routes.ts';
import { hashExchangeType } from '../../queues/shards.ts';
import { binaryOf, linesFromAnyNode } from '../steps/broker-calls.ts';
import { inVhost } from './findings.ts';

/** The bindings of one exchange, in the order of their buckets. */
export type Ring = readonly Binding[];

export interface Rings {
  readonly rings: readonly Ring[];
  /** Names the exchanges whose ring cannot be built again, and the reason. */
  readonly problem?: string;
}

interface Scope {
  readonly vhost: string;
  readonly into?: string | undefined;
  /** The converted queues. */
  readonly queues: readonly { readonly name: string }[];
}

const movedKeys = 'consistent-hash exchanges would send keys to other queues than before, which ends the order per key';

/** Reads the rings that a migration changes. It starts the node tool only if there is one. */
export async function readRings(cluster: Cluster, routes: Routes, { vhost, into, queues }: Scope): Promise<Rings> {
  const names = new Set<unknown>(queues.map(({ name }) => name));
  const isMade = (one: Binding) =>
    into !== undefined || (one.destination_type === 'queue' && names.has(one.destination));
  const exchanges = [...routes].filter(
    ([, { type, bindings }]) => type === hashExchangeType && bindings.length > 1 && bindings.some(isMade),
  );
  if (exchanges.length === 0) return { rings: [] };
  const problemOf = (lost: typeof exchanges, reason: string) =>
    `${movedKeys}: ${joinNames(lost.map(([name]) => name))}\n${reason}`;
  const lines = await askForBuckets(cluster, vhost);
  if (lines instanceof CliError)
    return {
      rings: [],
      problem: problemOf(exchanges, `To keep each key with its queue, rabbitctl needs the node tool: ${lines.message}`),
    };
  const places = new Map(lines.map((line, place) => [line, place]));
  const placeOf = (binding: Binding) => places.get(lineOf(binding)) ?? -1;
  const isPlain = ([name, { bindings }]: (typeof exchanges)[number]) =>
    bindings.every((binding) => placeOf(binding) >= 0) &&
    new Set(bindings.map(placeOf)).size === bindings.length &&
    lines.filter((line) => line.startsWith(`${base64(name)} `)).length === bindings.length;
  const odd = exchanges.filter((exchange) => !isPlain(exchange));
  return {
    rings: exchanges.filter(isPlain).map(([, { bindings }]) => bindings.toSorted((a, b) => placeOf(a) - placeOf(b))),
    ...(odd.length > 0 && {
      problem: problemOf(odd, 'Their buckets do not match their bindings, as when a queue is bound twice.'),
    }),
  };
}

/** Blocks a migration that cannot keep the keys with their queues. */
export function ringVerdicts(vhost: string, { rings, problem }: Rings, overrides: readonly Override[] = []): Verdict[] {
  const check = 'hash-keys';
  const level = overrides.includes('moved-keys') ? 'warning' : 'blocker';
  if (problem !== undefined)
    return [inVhost(vhost, { check, level, override: 'moved-keys', summary: movedKeys, problem })];
  const kept = 'the keys of consistent-hash exchanges stay with their queues';
  return rings.length === 0 ? [] : [inVhost(vhost, { check, level: 'ok', problem: kept })];
}

const base64 = (text = ''): string => Buffer.from(text).toString('base64');

const lineOf = ({ source, destination_type, destination, routing_key }: Binding): string =>
  `${base64(source)} ${destination_type} ${base64(destination)} ${Number(routing_key)}`;

/** Returns a line like `lineOf` for each stretch of buckets with one destination, or the failure of the last node. */
function askForBuckets(cluster: Cluster, vhost: string): Promise<readonly string[] | CliError> {
  const expression = `Vhost = ${binaryOf(vhost)},
    Join = fun({_, To}, [{To, N} | Rest]) -> [{To, N + 1} | Rest]; ({_, To}, Rest) -> [{To, 1} | Rest] end,
    io:put_chars([io_lib:format("line ~s ~s ~s ~b~n", [base64:encode(Name), Kind, base64:encode(To), Count]) ||
      X <- rabbit_exchange:list(Vhost), element(3, X) =:= '${hashExchangeType}', {_, _, _, Name} <- [element(2, X)],
      {ok, Ring} <- [rabbit_exchange_type_consistent_hash:ring_state(Vhost, Name)],
      Buckets <- tuple_to_list(Ring), is_map(Buckets),
      {{_, _, Kind, To}, Count} <- lists:foldr(Join, [], lists:sort(maps:to_list(Buckets)))]).`;
  return linesFromAnyNode(cluster, expression);
}
