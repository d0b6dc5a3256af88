import type { Consumer } from '../api/connections.ts';
import type { ManagementApi } from '../api/management-api.ts';
import type { Queue } from '../api/queues.ts';
import { prefetchOrEmpty } from '../api/refusals.ts';
import { type Binding, exchangeItems, sameArguments } from '../api/topology.ts';
import { collectItems, type Items } from '../async/items.ts';

// A sharded queue is a consistent-hash exchange NAME and the queues NAME.shard-1, NAME.shard-2 … The names are the only
// record, so it survives an export of definitions, and every user who may list queues can see it.

export const hashExchangeType = 'x-consistent-hash';

export const shardName = (name: string, number: number): string => `${name}.shard-${number}`;

/** The inverse of `shardName`; undefined for other names. */
export function parseShardName(queue = ''): { readonly name: string; readonly number: number } | undefined {
  const [, name, number] = /^(.+)\.shard-([1-9]\d{0,5})$/s.exec(queue) ?? [];
  return name === undefined ? undefined : { name, number: Number(number) };
}

/** Returns the sharded queue that a queue belongs to, if any. */
type OwnerOf = (queue: string | undefined) => string | undefined;

/** Reads a whole list and applies one of the `group…` functions to it. */
export async function withShardsGrouped<Item>(
  api: ManagementApi,
  vhost: string,
  items: Items<Item>,
  group: (items: readonly Item[], ownerOf: OwnerOf) => readonly Item[],
): Promise<readonly Item[]> {
  const all = await collectItems(items);
  const exchanges = await collectItems(await prefetchOrEmpty(api, exchangeItems(api, vhost, ['name', 'type'])));
  const names = new Set(exchanges.filter(({ type }) => type === hashExchangeType).map(({ name }) => name));
  return group(all, (queue) => {
    const owner = parseShardName(queue)?.name;
    return names.has(owner) ? owner : undefined;
  });
}

/** Replaces the shards with one queue at the position of the first. */
export function groupQueues(queues: readonly Queue[], ownerOf: OwnerOf): readonly Queue[] {
  const groups = Map.groupBy(queues, (queue) => ownerOf(queue.name) ?? queue);
  return [...groups].map(([key, shards]) => {
    if (typeof key !== 'string') return key;
    const fields = [...new Set(shards.flatMap(Object.keys))];
    const entries = fields.map((field) => [
      field,
      combine(
        field,
        shards.map((shard) => shard[field]),
      ),
    ]);
    // HTTP reports only the node of a classic queue.
    const members = combine(
      'members',
      shards.map((shard) => shard.members ?? shard.node),
    );
    return { ...Object.fromEntries(entries), members, name: key };
  });
}

/** Returns undefined if no value is true of the whole queue: a sum without one shard would look complete. */
function combine(field: string, values: readonly unknown[]): unknown {
  const numbers = values.filter((value) => typeof value === 'number');
  if (/^(messages|message_bytes|consumers$|memory$)/.test(field))
    return numbers.length === values.length ? numbers.reduce((sum, number) => sum + number) : undefined;
  if (field === 'head_message_timestamp') return numbers.length > 0 ? Math.min(...numbers) : undefined;
  if (field === 'idle_since') return values.includes(undefined) ? undefined : values.toSorted().at(-1);
  if (field === 'members' || field === 'online') return [...new Set(values.flatMap((nodes) => nodes ?? []))].toSorted();
  if (field === 'state') return values.find((state) => !isServing(state)) ?? values[0];
  return values.every((value) => sameArguments(value ?? null, values[0] ?? null)) ? values[0] : undefined;
}

/** False for a queue that is down, crashed or in a minority. */
export const isServing = (state: unknown): boolean => ['running', 'idle', 'live', 'flow'].includes(String(state));

export const groupConsumers = (consumers: readonly Consumer[], ownerOf: OwnerOf): readonly Consumer[] =>
  consumers.map((consumer) => {
    const name = ownerOf(consumer.queue?.name);
    return name === undefined ? consumer : { ...consumer, queue: { ...consumer.queue, name } };
  });

/** Merges the equal bindings of shards. Omits those of the default exchange, which reach one shard each. Needs all fields. */
export function groupBindings(bindings: readonly Binding[], ownerOf: OwnerOf): readonly Binding[] {
  const seen = new Set<string>();
  return bindings.flatMap((binding) => {
    const destination = binding.destination_type === 'queue' ? ownerOf(binding.destination) : undefined;
    if (destination === undefined) return [binding];
    const key = JSON.stringify([binding.source, destination, binding.properties_key]);
    if (binding.source === '' || seen.has(key)) return [];
    seen.add(key);
    return [{ ...binding, destination }];
  });
}
