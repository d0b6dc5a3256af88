import { type ManagementApi, path } from '../api/management-api.js';
import type { ClusterNode } from '../api/nodes.js';
import { cheapestQuery, definitionColumns, listDownQueues, listQueueRecords, type Queue } from '../api/queues.js';
import { expectList } from '../api/shapes.js';
import { existingQueues, hasQueueTotals } from '../api/unlisted-queues.js';
import type { Items } from '../async/items.js';
import { asUnknown } from '../errors.js';

interface Listing {
  readonly vhost: string;
  /** The columns of `queueItems`, which decide what the server omits. */
  readonly fields: readonly string[];
  /** Adds only the queues that the node tool lists too. */
  readonly asTool: boolean;
}

/** Passes a list through, and adds the queues that it omits because they are down. They have no counts. Throws API errors. */
export async function* withDownQueues(api: ManagementApi, listing: Listing, listed: Items<Queue>): Items<Queue> {
  const others = otherList(api, listing);
  // The list itself may fail first.
  others.catch(() => {});
  const seen = new Set<string | undefined>();
  for await (const batch of listed) {
    for (const { name } of batch) seen.add(name);
    yield batch;
  }
  const omitted = new Set((await others).map(({ name }) => name)).difference(seen);
  // A queue that was deleted between the two answers is not down.
  if (omitted.size > 0) yield (await otherList(api, listing)).filter(({ name }) => omitted.has(name));
}

async function otherList(api: ManagementApi, { vhost, fields, asTool }: Listing): Promise<readonly Queue[]> {
  const query = cheapestQuery(fields);
  if (!asTool && query?.disable_stats && (await hasQueueTotals(api)))
    return (await existingQueues(api, vhost)).map((queue) => ({ ...queue, state: 'down' }));
  if (!query?.enable_queue_totals) return (await isEveryNodeUp(api)) ? [] : listDownQueues(api, vhost, fields);
  if (asTool) return [];
  // Like the node tool, a list with totals has only the queues that answer.
  const defined = fields.filter((field) => definitionColumns.has(field) && !['vhost', 'name'].includes(field));
  const records = await listQueueRecords(api, vhost, [...defined, 'state']);
  return records.map(({ state, ...queue }) =>
    /^(live|running)$/.test(state ?? 'live') ? queue : ({ ...queue, state } as Queue),
  );
}

/** False also for a user who may not list the nodes. */
async function isEveryNodeUp(api: ManagementApi): Promise<boolean> {
  const query = { columns: 'name,running', disable_stats: true };
  const nodes = await api.request('GET', path`nodes`, { query }).catch(asUnknown);
  return nodes !== undefined && expectList<ClusterNode>(api, nodes).every(({ running }) => running);
}
