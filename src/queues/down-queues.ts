import { msPerQueue } from '../api/list-view.ts';
import { type ManagementApi, path } from '../api/management-api.ts';
import type { ClusterNode } from '../api/nodes.ts';
import { cheapestQuery, definitionColumns, listDownQueues, listQueueRecords, type Queue } from '../api/queues.ts';
import { expectList } from '../api/shapes.ts';
import { existingQueues, hasQueueTotals } from '../api/unlisted-queues.ts';
import type { Items } from '../async/items.ts';
import { healthAdvice } from '../cluster/sick-errors.ts';
import { asUnknown, type ReportGap, TimedOut, Unavailable } from '../errors.ts';

export interface Listing {
  readonly vhost: string;
  /** The columns of `queueItems`, which decide what the server omits. */
  readonly fields: readonly string[];
  /** Adds only the queues that the node tool lists too. */
  readonly asTool: boolean;
  /** The time limit of a request, in ms. */
  readonly timeout: number;
  readonly reportGap: ReportGap;
}

/** Passes a list through, and adds the queues that it omits because they are down. They have no counts. Throws API errors. */
export async function* withDownQueues(api: ManagementApi, listing: Listing, listed: Items<Queue>): Items<Queue> {
  const length = Promise.withResolvers<number>();
  const others = otherList(api, listing, length.promise);
  // The list itself may fail first.
  others.catch(() => {});
  const seen = new Set<string | undefined>();
  for await (const batch of listed) {
    for (const { name } of batch) seen.add(name);
    yield batch;
  }
  length.resolve(seen.size);
  const omitted = new Set((await others).map(({ name }) => name)).difference(seen);
  // A queue that was deleted between the two answers is not down.
  if (omitted.size > 0) yield (await otherList(api, listing, length.promise)).filter(({ name }) => omitted.has(name));
}

async function otherList(api: ManagementApi, listing: Listing, length: Promise<number>): Promise<readonly Queue[]> {
  const { vhost, fields, asTool } = listing;
  const query = cheapestQuery(fields);
  if (!asTool && query?.disable_stats && (await hasQueueTotals(api)))
    return (await existingQueues(api, vhost)).map((queue) => ({ ...queue, state: 'down' }));
  if (!query?.enable_queue_totals) return unstartedQueues(api, listing, length);
  if (asTool) return [];
  // Like the node tool, a list with totals has only the queues that answer.
  const defined = fields.filter((field) => definitionColumns.has(field) && !['vhost', 'name'].includes(field));
  const records = await listQueueRecords(api, vhost, [...defined, 'state']);
  return records.map(({ state, ...queue }) =>
    /^(live|running)$/.test(state ?? 'live') ? queue : ({ ...queue, state } as Queue),
  );
}

/** The totals ask every queue, so a long list needs more time before a queue counts as hung. */
export const searchDeadline = ({ timeout }: Listing, length: number): number =>
  Math.min(timeout, 5000 + msPerQueue * length);

async function unstartedQueues(api: ManagementApi, listing: Listing, length: Promise<number>) {
  const { vhost, fields, reportGap } = listing;
  const query = { columns: 'name,running', disable_stats: true };
  // A user without the tag monitoring may not list the nodes.
  const nodes = await api.request('GET', path`nodes`, { query }).catch(asUnknown);
  const down = nodes === undefined ? undefined : expectList<ClusterNode>(api, nodes).filter(({ running }) => !running);
  if (down?.length === 0) return [];
  const deadline = searchDeadline(listing, await length);
  return listDownQueues(api, vhost, fields, deadline).catch((cause: unknown) => {
    if (!(cause instanceof TimedOut)) throw cause;
    const lacking = down ? `the queues of ${down.map(({ name }) => name).join(', ')}` : 'queues that are down';
    const problem = `the list may lack ${lacking}, because the search for them got no answer within ${Math.round(deadline / 1000)} s`;
    reportGap(new Unavailable(problem, { hint: `A queue or a node may hang. ${healthAdvice()}`, cause }));
    return [];
  });
}
