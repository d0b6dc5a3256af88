import { prefetchOrEmpty } from '../api/items.js';
import type { ManagementApi } from '../api/management-api.js';
import { hasStatisticsDisabled } from '../api/overview.js';
import { isStatisticsColumn, listQueues, type Queue, queueItems } from '../api/queues.js';
import { NotOverHttp } from '../errors.js';
import { type Items, prefetchFirstBatch } from '../items.js';

const totalFields = ['messages', 'messages_ready', 'messages_unacknowledged'];

/**
 * Streams a virtual host's queues with the given fields. Sends a second request only if the cheap totals are missing
 * for a queue (streams, in every version so far). As in rabbitmqctl, an unknown virtual host gives an empty list.
 */
export function queuesWithTotals(api: ManagementApi, vhost: string, fields: readonly string[]): Promise<Items<Queue>> {
  return prefetchOrEmpty(api, streamWithTotals(api, vhost, fields));
}

async function* streamWithTotals(api: ManagementApi, vhost: string, fields: readonly string[]): Items<Queue> {
  const wanted = fields.filter((field) => totalFields.includes(field));
  const hasTotals = (queue: Queue) => wanted.every((field) => queue[field] !== undefined);
  const rest: Queue[] = [];
  for await (const batch of queueItems(api, vhost, fields)) {
    if (rest.length === 0 && batch.every(hasTotals)) yield batch;
    // The rest waits for the second answer: their order is the server's.
    else rest.push(...batch);
  }
  if (rest.length > 0) yield fillMissing(rest, await listQueues(api, vhost, [...fields, 'consumers']), wanted);
}

/** Fills missing fields from the second response. */
function fillMissing(queues: readonly Queue[], others: readonly Queue[], fields: readonly string[]): readonly Queue[] {
  const byName = new Map(others.map((queue) => [queue.name, queue]));
  return queues.map((queue) => {
    const other = byName.get(queue.name);
    return { ...queue, ...Object.fromEntries(fields.map((field) => [field, queue[field] ?? other?.[field]])) };
  });
}

/**
 * Passes the queues through, for a list in which a blank cell means "none". Throws NotOverHttp before the first queue
 * if the fields need statistics and the node collects none. A new queue without statistics is still listed.
 */
export async function requireStatistics(
  api: ManagementApi,
  fields: readonly string[],
  queues: Promise<Items<Queue>>,
): Promise<Items<Queue>> {
  return prefetchFirstBatch(checkStatistics(api, fields, await queues));
}

async function* checkStatistics(api: ManagementApi, fields: readonly string[], queues: Items<Queue>): Items<Queue> {
  const statistics = fields.filter(isStatisticsColumn);
  let isChecked = statistics.length === 0;
  for await (const batch of queues) {
    if (!isChecked && batch.length > 0) {
      const none = batch.every((queue) => statistics.every((field) => queue[field] === undefined));
      if (none && (await hasStatisticsDisabled(api))) {
        throw new NotOverHttp(`this node has statistics disabled, so HTTP cannot provide ${statistics.join(', ')}`);
      }
      isChecked = true;
    }
    yield batch;
  }
}
