import { type ManagementApi, path } from '../api/management-api.ts';
import type { ClusterNode } from '../api/nodes.ts';
import { cheapestQuery, definitionColumns, listDownQueues, listQueueRecords, type Queue } from '../api/queues.ts';
import { expectList } from '../api/shapes.ts';
import { existingQueues, hasQueueTotals } from '../api/unlisted-queues.ts';
import type { Items } from '../async/items.ts';
import { healthAdvice } from '../cluster/sick-errors.ts';
import { asUnknown, TimedOut, Unavailable } from '../errors.ts';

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
  if (!query?.enable_queue_totals) return unstartedQueues(api, vhost, fields);
  if (asTool) return [];
  // Like the node tool, a list with totals has only the queues that answer.
  const defined = fields.filter((field) => definitionColumns.has(field) && !['vhost', 'name'].includes(field));
  const records = await listQueueRecords(api, vhost, [...defined, 'state']);
  return records.map(({ state, ...queue }) =>
    /^(live|running)$/.test(state ?? 'live') ? queue : ({ ...queue, state } as Queue),
  );
}

async function unstartedQueues(api: ManagementApi, vhost: string, fields: readonly string[]) {
  const query = { columns: 'name,running', disable_stats: true };
  // A user without the tag monitoring may not list the nodes.
  const nodes = await api.request('GET', path`nodes`, { query }).catch(asUnknown);
  const down = nodes === undefined ? undefined : expectList<ClusterNode>(api, nodes).filter(({ running }) => !running);
  if (down?.length === 0) return [];
  return listDownQueues(api, vhost, fields).catch((cause: unknown) => {
    if (!(cause instanceof TimedOut)) throw cause;
    if (down === undefined) return [];
    const problem = `the list may lack the queues of ${down.map(({ name }) => name).join(', ')}, because a queue does not answer`;
    throw new Unavailable(problem, { hint: healthAdvice(), cause });
  });
}
