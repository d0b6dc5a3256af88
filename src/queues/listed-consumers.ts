// Up to 4.3, the statistics can list a consumer for minutes after its connection has closed. The entry then names no
// client, but neither does that of a new consumer or of AMQP 1.0. Only the queue can tell them apart.

import { type Consumer, consumerItems } from '../api/connections.ts';
import type { ManagementApi } from '../api/management-api.ts';
import type { Queue } from '../api/queues.ts';
import { collectItems } from '../async/items.ts';
import type { Node } from '../cluster/cluster.ts';
import { asUnknown } from '../errors.ts';
import { objectKey } from '../text/object-key.ts';
import type { ToolNode } from './ask-queues.ts';
import { askConsumerCounts } from './consumer-counts.ts';

/** A `Cluster`, or one of its nodes: see `through`. */
export interface ConsumerSource {
  readonly api: ManagementApi;
  answering(): Promise<ToolNode>;
}

export const through = (node: Node): ConsumerSource => ({ api: node.api, answering: async () => node });

/** Runs repeat the list every few seconds, so they ask no more queues than this. */
const mostAsked = 200;

/** Lists the consumers with their channels. Omits those that have left, if their queue says so. Throws API errors. */
export async function listedConsumers(source: ConsumerSource): Promise<readonly Consumer[]> {
  const all = await collectItems(consumerItems(source.api, undefined, ['queue', 'channel_details']));
  const unnamed = [...byQueue(all.filter((one) => !hasClient(one))).values()];
  if (unnamed.length === 0 || unnamed.length > mostAsked) return all;
  const countOf = await askCounts(source, unnamed.map(queueOf)).catch(asUnknown);
  const named = byQueue(all.filter(hasClient));
  const left = new Set(
    unnamed.flatMap((listed) => {
      const [count, certain = []] = [countOf?.(queueOf(listed)), named.get(objectKey(queueOf(listed)))];
      return count === undefined ? [] : listed.slice(Math.max(0, count - certain.length));
    }),
  );
  return all.filter((one) => !left.has(one));
}

/** Counts the `listedConsumers` by `VHOST\0QUEUE`. Throws API errors. */
export async function countConsumers(source: ConsumerSource): Promise<Readonly<Record<string, number>>> {
  return Object.fromEntries([...byQueue(await listedConsumers(source))].map(([key, { length }]) => [key, length]));
}

/** A refused login or a stuck queue would cost time in every list, so these nodes are not asked again. */
const failed = new WeakSet<ToolNode>();

async function askCounts(source: ConsumerSource, queues: readonly Queue[]) {
  const node = await source.answering();
  if (failed.has(node)) return undefined;
  const tool: ToolNode['tool'] = (name, words, options) => node.tool(name, words, { ...options, deadline: 10_000 });
  const countOf = await askConsumerCounts({ name: node.name, tool }, queues).catch(asUnknown);
  if (countOf === undefined) failed.add(node);
  return countOf;
}

const hasClient = ({ channel_details: channel }: Consumer): boolean => channel?.connection_name !== undefined;

const byQueue = (consumers: readonly Consumer[]) => Map.groupBy(consumers, ({ queue }) => objectKey(queue ?? {}));

const queueOf = ([first]: readonly Consumer[]): Queue => first?.queue ?? {};
