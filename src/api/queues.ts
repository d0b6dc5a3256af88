import { collectItems, type Items } from '../async/items.ts';
import { DataError, TimedOut } from '../errors.ts';
import { objectKey } from '../text/object-key.ts';
import { type ManagementApi, path, type RequestOptions } from './management-api.ts';
import { narrowedTo } from './name-filter.ts';
import { checkDeletableName } from './refusals.ts';
import { columnList, expectList, expectObject, streamItems } from './shapes.ts';
import { findUnlisted, hasQueueTotals, QueueUnlisted } from './unlisted-queues.ts';

/** A queue. The fields present depend on the requested columns, the version, and whether statistics are available yet. */
export interface Queue {
  readonly name?: string;
  readonly vhost?: string;
  /** `classic`, `quorum` or `stream`. If all columns are requested, may also be the implementing module. */
  readonly type?: string;
  readonly durable?: boolean;
  readonly auto_delete?: boolean;
  readonly exclusive?: boolean | null;
  readonly arguments?: Readonly<Record<string, unknown>>;
  readonly policy?: string | null;
  readonly operator_policy?: string | null;
  readonly effective_policy_definition?: Readonly<Record<string, unknown>> | null;
  readonly state?: string;
  /** The leader's node. */
  readonly node?: string;
  readonly leader?: string;
  readonly members?: readonly string[];
  readonly online?: readonly string[];
  readonly messages?: number;
  readonly messages_ready?: number;
  readonly messages_unacknowledged?: number;
  readonly consumers?: number;
  /** Bytes. */
  readonly memory?: number;
  readonly [column: string]: unknown;
}

/**
 * Lists the queues of one virtual host, or of all visible to the user. `columns` are HTTP field names;
 * name and vhost are always included. Requesting only cheap columns bypasses the statistics, which is faster and
 * current. Then streams have no message counts, `exclusive` is null for quorum queues and streams, and `policy` is
 * absent if there is none. Other columns are as old as collect_statistics_interval, and absent for a new queue or
 * with the statistics off. Throws NotFound if the virtual host does not exist.
 */
export async function listQueues(
  api: ManagementApi,
  vhost: string | undefined,
  columns?: readonly string[],
): Promise<readonly Queue[]> {
  const queues = await collectItems(queueItems(api, vhost, columns));
  const hasReplicas = (queue: Queue) =>
    ['members', ...mirrorColumns].some((column) => columns?.includes(column) && Array.isArray(queue[column]));
  if (columns === undefined || !queues.some(hasReplicas)) return queues;
  const placement = ['node', 'leader', 'members', 'online', ...mirrorColumns].filter((column) =>
    columns.includes(column),
  );
  const stored = await listQueueRecords(api, vhost, placement);
  const storedByKey = new Map(stored.map((queue) => [objectKey(queue), queue]));
  return queues.map((queue) => withCurrentPlacement(queue, storedByKey.get(objectKey(queue))));
}

/**
 * Lists queues from their records, which is current and about ten times cheaper than the statistics. `online` may name
 * running nodes instead of running replicas. Before 3.13 a stream has only `node`, and a quorum queue may have only `leader`.
 */
export function listQueueRecords(
  api: ManagementApi,
  vhost: string | undefined,
  columns: readonly string[],
): Promise<readonly Queue[]> {
  const query = { columns: columnList(['vhost', 'name', ...columns]), disable_stats: true };
  return collectItems(streamItems<Queue>(api, queuesPath(vhost), query));
}

/**
 * Replaces an outdated placement with that of the queue's record. The statistics of all nodes are merged, so a former
 * leader's entry can hide the current one for minutes (rabbit_mgmt_db:merge_data/3). Current statistics are better than
 * the record: their `online` lists running replicas, not running nodes.
 */
export function withCurrentPlacement(queue: Queue, stored: Queue | undefined): Queue {
  // A classic queue emits statistics only every collect_statistics_interval.
  if (stored !== undefined && mirrorColumns.some((column) => Array.isArray(queue[column])))
    return { ...queue, slave_nodes: undefined, synchronised_slave_nodes: undefined, ...stored };
  if (!Array.isArray(stored?.members) || !Array.isArray(queue.members)) return queue;
  const hasOtherMembers = stored.members.toSorted().join() !== queue.members.toSorted().join();
  const hasOtherLeader = Boolean(stored.leader) && Boolean(queue.leader) && stored.leader !== queue.leader;
  return hasOtherMembers || hasOtherLeader ? { ...queue, ...stored } : queue;
}

const mirrorColumns = ['slave_nodes', 'synchronised_slave_nodes'];

const queuesPath = (vhost: string | undefined) => (vhost === undefined ? path`queues` : path`queues/${vhost}`);

/**
 * Like `listQueues` for cheap columns that include counts or `state`. The server omits a queue from such a list while it
 * restarts or a mirror takes over. Here that queue is present, without these columns. With
 * `management.enable_queue_totals` it has only its name, so this throws QueueUnlisted if the caller `needsDefinition`.
 */
export async function listEveryQueue(
  api: ManagementApi,
  vhost: string | undefined,
  columns: readonly string[],
  needsDefinition: (queue: Queue) => boolean = () => true,
): Promise<readonly Queue[]> {
  if (await hasQueueTotals(api)) {
    const { listed, unlisted } = await findUnlisted(api, vhost, () => listQueues(api, vhost, columns));
    const needed = unlisted.find(needsDefinition);
    if (needed !== undefined) throw new QueueUnlisted(needed);
    return [...listed, ...unlisted];
  }
  const defined = columns.filter((column) => definitionColumns.has(column));
  const lists = await Promise.all([listQueues(api, vhost, ['name', ...defined]), listQueues(api, vhost, columns)]);
  return [...new Map(lists.flat().map((queue) => [objectKey(queue), queue])).values()];
}

/** Like `queueItems`, for a server that `hasQueueTotals`. An omitted queue has only its name and the state `down`. */
export async function* queueItemsWithDown(
  api: ManagementApi,
  vhost: string | undefined,
  columns: readonly string[],
): Items<Queue> {
  const { listed, unlisted } = await findUnlisted(api, vhost, () => collectItems(queueItems(api, vhost, columns)));
  yield [...listed, ...unlisted.map((queue) => ({ ...queue, state: 'down' }))];
}

/** With Mnesia, a queue that no node has started since the cluster's boot is only in the list with totals. */
export async function listDownQueues(
  api: ManagementApi,
  vhost: string,
  columns: readonly string[],
  deadline = 5000,
): Promise<readonly Queue[]> {
  return (await listTotals(api, vhost, columns, deadline)).filter(({ state }) => state === 'down');
}

/** Asks every queue itself, with its `state`. One queue that hangs blocks this list, so it throws TimedOut after `deadline` ms. */
export async function listTotals(
  api: ManagementApi,
  vhost: string,
  columns: readonly string[],
  deadline: number,
): Promise<readonly Queue[]> {
  const wanted = columnList([...new Set(['vhost', 'name', 'state', ...columns])]);
  const query = { columns: wanted, disable_stats: true, enable_queue_totals: true };
  return expectList<Queue>(api, await api.request('GET', queuesPath(vhost), { query, deadline }));
}

/** Streaming version of `listQueues`, with the placement that the statistics report. */
export function queueItems(api: ManagementApi, vhost: string | undefined, columns?: readonly string[]): Items<Queue> {
  const query = {
    columns: columnList(columns && [...new Set(['vhost', 'name', ...columns])]),
    ...cheapestQuery(columns),
  };
  return streamItems(api, queuesPath(vhost), query);
}

/**
 * Fetches a queue without statistics: its definition and, since 4.0, the current message counts of a classic queue.
 * Other types come without counts, because a node that does not lead them answers 0: use a list. Throws NotFound.
 */
export async function getQueue(api: ManagementApi, vhost: string, name: string): Promise<Queue> {
  const query = { disable_stats: true, enable_queue_totals: true };
  const queue: Queue = expectObject(api, await api.request('GET', path`queues/${vhost}/${name}`, { query }));
  const { messages, messages_ready, messages_unacknowledged, ...uncounted } = queue;
  return queue.type === 'quorum' || queue.type === 'stream' ? uncounted : queue;
}

/**
 * Returns the message counts where `getQueue` has none. The list of all queues asks each leader, and one hung queue
 * blocks that list forever. After 5 s, falls back to the statistics, which may be old. A count that the queue does not
 * report is absent.
 */
export async function getQueueCounts(api: ManagementApi, vhost: string, name: string): Promise<Queue> {
  const columns = ['name', 'messages', 'messages_ready', 'messages_unacknowledged'];
  try {
    const listed = await listTotals(narrowedTo(api, 'queues', [name]), vhost, columns, 5000);
    return listed.find((queue) => queue.name === name) ?? {};
  } catch (error) {
    if (!(error instanceof TimedOut)) throw error;
    const query = { columns: columnList(columns) };
    return expectObject(api, await api.request('GET', path`queues/${vhost}/${name}`, { query }));
  }
}

export interface DeleteConditions {
  readonly ifEmpty?: boolean;
  readonly ifUnused?: boolean;
}

/**
 * Deletes a queue and its messages. Throws NotFound. Throws DataError if a condition fails (with the server's reason)
 * or HTTP cannot address the name.
 */
export async function deleteQueue(
  api: ManagementApi,
  vhost: string,
  name: string,
  { ifEmpty, ifUnused }: DeleteConditions = {},
): Promise<void> {
  checkDeletableName('queue', name);
  const query = { 'if-empty': ifEmpty ? true : undefined, 'if-unused': ifUnused ? true : undefined };
  await api.request('DELETE', path`queues/${vhost}/${name}`, { query });
}

/** Removes the ready messages. Throws NotFound, or DataError if the queue cannot be purged. */
export async function purgeQueue(api: ManagementApi, vhost: string, name: string): Promise<void> {
  await api.request('DELETE', path`queues/${vhost}/${name}/contents`);
}

/** Starts synchronising the mirrors of a classic queue (up to 3.x). Succeeds for any existing queue. */
export async function synchroniseQueue(api: ManagementApi, vhost: string, name: string): Promise<void> {
  await api.request('POST', path`queues/${vhost}/${name}/actions`, { body: { action: 'sync' } });
}

/** True if the column comes from statistics, which a node may have disabled. */
export const isStatisticsColumn = (column: string): boolean =>
  !definitionColumns.has(column) && !totalsColumns.has(column);

export function cheapestQuery(columns: readonly string[] | undefined): RequestOptions['query'] {
  if (columns === undefined || columns.length === 0) return {};
  if (columns.every((column) => definitionColumns.has(column))) return { disable_stats: true };
  const inTotals = (column: string) => definitionColumns.has(column) || totalsColumns.has(column);
  return columns.every(inTotals) ? { disable_stats: true, enable_queue_totals: true } : {};
}

/** Columns that `enable_queue_totals` adds. Without it, `state` is only "live" up to 3.x. */
const totalsColumns: ReadonlySet<string> = new Set(['messages', 'messages_ready', 'messages_unacknowledged', 'state']);

/** Columns that need no statistics. Placement (`node`, `leader`, …) is not reported for every queue type. */
export const definitionColumns: ReadonlySet<string> = new Set([
  'name',
  'vhost',
  'type',
  'durable',
  'auto_delete',
  'exclusive',
  'arguments',
  'policy',
]);

export interface QuorumQueue {
  readonly vhost: string;
  readonly queue: string;
}

/**
 * Adds a member on a node; succeeds if it already exists. `membership` needs 4.0. Throws ApiRefused: 405 if the version
 * lacks the route or the configuration forbids it, otherwise 503 with the server's reason (`not_found`,
 * `node_not_running`).
 */
export async function addMember(
  api: ManagementApi,
  { vhost, queue }: QuorumQueue,
  node: string,
  membership?: string,
): Promise<void> {
  await api.request('POST', path`queues/quorum/${vhost}/${queue}/replicas/add`, {
    body: membership === undefined ? { node } : { node, membership },
  });
}

/** Removes the member on a node; succeeds if there is none. Throws NotFound, or ApiRefused like `addMember`. */
export async function deleteMember(api: ManagementApi, { vhost, queue }: QuorumQueue, node: string): Promise<void> {
  await api.request('DELETE', path`queues/quorum/${vhost}/${queue}/replicas/delete`, { body: { node } });
}

/** Returns each member's Raft status, with the node tool's column names (since 3.13.7). Throws NotFound or ApiRefused. */
export async function quorumStatus(
  api: ManagementApi,
  { vhost, queue }: QuorumQueue,
): Promise<readonly Readonly<Record<string, unknown>>[]> {
  return expectList(api, await api.request('GET', path`queues/quorum/${vhost}/${queue}/status`));
}

export interface GrowOptions {
  readonly strategy: string;
  /** Name patterns; the default matches all. */
  readonly vhosts?: string | undefined;
  readonly queues?: string | undefined;
  readonly membership?: string | undefined;
}

/**
 * Adds members on a node (since 3.12.1). The server reports no per-queue results. Throws NotFound if the node is not
 * running, ApiRefused if the configuration forbids it.
 */
export async function growOnNode(
  api: ManagementApi,
  node: string,
  { strategy, vhosts = '.*', queues = '.*', membership }: GrowOptions,
): Promise<void> {
  await api.request('POST', path`queues/quorum/replicas/on/${node}/grow`, {
    body: { strategy, vhost_pattern: vhosts, queue_pattern: queues, ...(membership !== undefined && { membership }) },
  });
}

/** Removes all members from a node; otherwise like `growOnNode`. */
export async function shrinkOnNode(api: ManagementApi, node: string): Promise<void> {
  await api.request('DELETE', path`queues/quorum/replicas/on/${node}/shrink`);
}

/** Spreads the leaders of all replicated queues evenly. The server works asynchronously and reports no result. */
export async function rebalanceLeaders(api: ManagementApi): Promise<void> {
  await api.request('POST', path`rebalance/queues`);
}

/** Explains a NotFound from `growOnNode` or `shrinkOnNode`. */
export const noSuchMember =
  (node: string) =>
  (cause: Error): DataError =>
    new DataError(`${node} is not a running member of the cluster`, { exitCode: 69, cause });
