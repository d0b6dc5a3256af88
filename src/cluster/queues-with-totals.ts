import { begunOrNone } from '../api/items.js';
import type { ManagementApi } from '../api/management-api.js';
import { listQueues, type Queue, queueItems } from '../api/queues.js';
import type { Items } from '../items.js';

const totals = ['messages', 'messages_ready', 'messages_unacknowledged'];

/**
 * Streams a virtual host's queues with the given fields. Sends a second request only if the cheap totals are missing
 * for a queue (streams, in every version so far). As in rabbitmqctl, an unknown virtual host gives an empty list.
 */
export function queuesWithTotals(api: ManagementApi, vhost: string, fields: readonly string[]): Promise<Items<Queue>> {
  return begunOrNone(api, queuesOf(api, vhost, fields));
}

async function* queuesOf(api: ManagementApi, vhost: string, fields: readonly string[]): Items<Queue> {
  const wanted = fields.filter((field) => totals.includes(field));
  const isWhole = (queue: Queue) => wanted.every((field) => queue[field] !== undefined);
  const rest: Queue[] = [];
  for await (const some of queueItems(api, vhost, fields)) {
    if (rest.length === 0 && some.every(isWhole)) yield some;
    // The rest waits for the second answer: their order is the server's.
    else rest.push(...some);
  }
  if (rest.length > 0) yield fill(rest, await listQueues(api, vhost, [...fields, 'consumers']), wanted);
}

/** Fills missing fields from the second response. */
function fill(queues: readonly Queue[], others: readonly Queue[], fields: readonly string[]): readonly Queue[] {
  const byName = new Map(others.map((queue) => [queue.name, queue]));
  return queues.map((queue) => {
    const other = byName.get(queue.name);
    return { ...queue, ...Object.fromEntries(fields.map((field) => [field, queue[field] ?? other?.[field]])) };
  });
}
