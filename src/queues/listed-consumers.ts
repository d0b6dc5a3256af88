// Up to 4.3, the statistics can list a consumer for minutes after its connection has closed. The entry then names no
// client, but neither does that of a new consumer or of AMQP 1.0. Only the queue can tell them apart.

import { type Consumer, consumerItems } from '../api/connections.ts';
import type { ManagementApi } from '../api/management-api.ts';
import { collectItems } from '../async/items.ts';
import { asUnknown } from '../errors.ts';
import { objectKey } from '../text/object-key.ts';
import type { ToolNode } from './ask-queues.ts';
import { askConsumerCounts } from './consumer-counts.ts';

/** Lists the consumers with their queues and channels. If `node` answers, those that have left are omitted. Throws API errors. */
export async function listedConsumers(api: ManagementApi, node?: ToolNode): Promise<readonly Consumer[]> {
  const all = await collectItems(consumerItems(api, undefined, ['queue', 'channel_details']));
  const [named, unnamed] = [all.filter(hasClient), all.filter((one) => !hasClient(one))];
  if (node === undefined || unnamed.length === 0) return all;
  const doubtful = [...byQueue(unnamed).values()].map((listed) => ({ queue: listed[0]?.queue ?? {}, listed }));
  const queues = doubtful.map(({ queue }) => queue);
  const countOf = await askConsumerCounts(node, queues).catch(asUnknown);
  const certain = byQueue(named);
  const present = doubtful.flatMap(({ queue, listed }) => {
    const count = countOf?.(queue) ?? Number.POSITIVE_INFINITY;
    return listed.slice(0, Math.max(0, count - (certain.get(objectKey(queue))?.length ?? 0)));
  });
  return [...named, ...present];
}

/** Counts the `listedConsumers` by `VHOST\0QUEUE`. Throws API errors. */
export async function countConsumers(api: ManagementApi, node?: ToolNode): Promise<Readonly<Record<string, number>>> {
  return Object.fromEntries([...byQueue(await listedConsumers(api, node))].map(([key, { length }]) => [key, length]));
}

const hasClient = ({ channel_details: channel }: Consumer): boolean => channel?.connection_name !== undefined;

const byQueue = (consumers: readonly Consumer[]) => Map.groupBy(consumers, ({ queue }) => objectKey(queue ?? {}));
