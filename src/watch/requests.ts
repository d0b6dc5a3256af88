import { type ManagementApi, path, type RequestOptions } from '../api/management-api.ts';
import { type ClusterNode, listNodes } from '../api/nodes.ts';
import { asRecord, columnList, expectList } from '../api/shapes.ts';
import { asUnknown } from '../errors.ts';
import { getAlarms } from '../status/node-check.ts';
import {
  type AlarmRecord,
  longestFirst,
  type NodeRecord,
  type QueueRecord,
  type QueueSort,
  type QueuesRecord,
  type RatesRecord,
  type TotalsRecord,
} from './record.ts';

/** Cluster-wide statistics as one node reports them. */
export interface Statistics {
  readonly totals: TotalsRecord;
  readonly rates: RatesRecord;
  readonly rows: readonly ClusterNode[];
  readonly areOff: boolean;
  /** Undefined if a running node does not report its alarms. */
  readonly alarms: readonly AlarmRecord[] | undefined;
}

/**
 * Lists the members with their running and drained state. Omits statistics, for which the node would query all peers
 * and block if one disappears. `patience` is the time in ms before failover. Throws API errors; NotPermitted without
 * the tag monitoring.
 */
export async function fetchMembers(api: ManagementApi, patience: number | undefined): Promise<readonly ClusterNode[]> {
  const query = { columns: columnList(['name', 'running', 'being_drained']), disable_stats: true };
  return expectList(
    api,
    await api.request('GET', path`nodes`, { query, ...(patience !== undefined && { failoverTimeout: patience }) }),
  );
}

/** Fetches only the displayed fields, in two requests for any cluster size. API errors propagate. */
export async function fetchStatistics(api: ManagementApi): Promise<Statistics> {
  const columns = ['queue_totals', 'object_totals', 'message_stats', 'churn_rates', 'rates_mode', 'disable_stats'];
  const [overview, rows] = await Promise.all([
    api.request('GET', path`overview`, { query: { columns: columnList(columns) } }),
    listNodes(api, nodeColumns),
  ]);
  const { queue_totals: queued, object_totals: objects, ...stats } = asRecord(overview);
  return {
    totals: totalsOf(asRecord(queued), asRecord(objects)),
    rates: ratesOf(stats),
    rows,
    areOff: stats.disable_stats === true,
    alarms: await fetchAlarms(api, rows),
  };
}

/** Asks the health check, which needs no statistics, if a row lacks its alarms. */
async function fetchAlarms(api: ManagementApi, rows: readonly ClusterNode[]): Promise<Statistics['alarms']> {
  if (rows.every(({ running, mem_alarm }) => !running || mem_alarm !== undefined)) return alarmsOf(rows);
  return getAlarms(api).catch(asUnknown);
}

/** Converts a node row to a record. The caller adds `http`. */
export function nodeRecord(row: ClusterNode & { readonly name: string }): Omit<NodeRecord, 'http' | 'version'> {
  return {
    name: row.name,
    running: row.running ?? null,
    drained: row.being_drained ?? null,
    uptime: numberOf(row.uptime),
    memory: usage(row.mem_used, row.mem_limit),
    disk: { free: numberOf(row.disk_free), limit: numberOf(row.disk_free_limit) },
    file_descriptors: usage(row.fd_used, row.fd_total),
    erlang_processes: usage(row.proc_used, row.proc_total),
    run_queue: numberOf(row.run_queue),
    connections_opened: rateIn(row, 'connection_created'),
    channels_opened: rateIn(row, 'channel_created'),
    partitions: Array.isArray(row.partitions) ? row.partitions.map(String) : [],
  };
}

/** Returns the record of a member without data. */
export const unknownNode = (name: string): Omit<NodeRecord, 'http' | 'version'> => ({ ...nodeRecord({ name }) });

const nodeColumns = [
  ...['name', 'running', 'being_drained', 'partitions', 'uptime', 'run_queue', 'proc_used', 'proc_total'],
  ...['mem_used', 'mem_limit', 'mem_alarm', 'disk_free', 'disk_free_limit', 'disk_free_alarm', 'fd_used', 'fd_total'],
  ...['connection_created_details.rate', 'channel_created_details.rate'],
];

export type Fields = Readonly<Record<string, unknown>>;

function totalsOf(queued: Fields, objects: Fields): TotalsRecord {
  return {
    messages: numberOf(queued.messages),
    ready: numberOf(queued.messages_ready),
    unacknowledged: numberOf(queued.messages_unacknowledged),
    queues: numberOf(objects.queues),
    connections: numberOf(objects.connections),
    channels: numberOf(objects.channels),
    consumers: numberOf(objects.consumers),
  };
}

/** The API omits the rate of an event that never happened (0), and all rates if statistics are off (null). */
function ratesOf({ message_stats, churn_rates, rates_mode }: Fields): RatesRecord {
  const [messages, churn] = [asRecord(message_stats), asRecord(churn_rates)];
  const missingRate = message_stats === undefined || rates_mode === 'none' ? null : 0;
  const rateOf = (stats: Fields, name: string) => rateIn(stats, name) ?? missingRate;
  return {
    publish: rateOf(messages, 'publish'),
    confirm: rateOf(messages, 'confirm'),
    deliver: rateOf(messages, 'deliver_get'),
    acknowledge: rateOf(messages, 'ack'),
    redeliver: rateOf(messages, 'redeliver'),
    unroutable: sum(rateOf(messages, 'return_unroutable'), rateOf(messages, 'drop_unroutable')),
    connections_opened: rateOf(churn, 'connection_created'),
    connections_closed: rateOf(churn, 'connection_closed'),
    channels_opened: rateOf(churn, 'channel_created'),
    queues_declared: rateOf(churn, 'queue_declared'),
  };
}

/** Reads a rate such as `publish_details.rate`. */
export const rateIn = (stats: Fields, name: string): number | null => numberOf(asRecord(stats[`${name}_details`]).rate);

const sum = (one: number | null, other: number | null): number | null =>
  one === null || other === null ? null : one + other;

const usage = (amount: unknown, limit: unknown) => ({ used: numberOf(amount), limit: numberOf(limit) });

/** Up to 3.x, some statistics are strings when unavailable. */
export const numberOf = (value: unknown): number | null =>
  typeof value === 'number' ? value : value instanceof Number ? Number(value) : null;

/** Number of queues to request. The server sorts them, since a cluster may have 100,000. */
export const pageSize = 100;

/** Fetches the longest queues and the total queue count. API errors propagate. */
export async function fetchLongestQueues(
  api: ManagementApi,
  sort: QueueSort,
  time: string,
  deadline: number,
): Promise<QueuesRecord> {
  const { queues, answer } = await fetchQueuePage(api, sort, { deadline });
  const longest = longestFirst(queues.map(queueRecord), sort).filter((queue) => queue[sort] !== 0);
  return { time, count: Number(answer.total_count ?? queues.length), sorted_by: sort, longest };
}

/** Fetches the longest queues whose names contain `name`, including empty ones, and counts all matches. */
export async function fetchMatchingQueues(
  api: ManagementApi,
  sort: QueueSort,
  name: string,
  options: RequestOptions,
): Promise<{ readonly queues: readonly QueueRecord[]; readonly count: number }> {
  const { queues, answer } = await fetchQueuePage(api, sort, { ...options, query: { name } });
  return { queues: queues.map(queueRecord), count: Number(answer.filtered_count ?? queues.length) };
}

async function fetchQueuePage(api: ManagementApi, sort: QueueSort, options: RequestOptions) {
  const query = {
    ...options.query,
    page: 1,
    page_size: pageSize,
    sort: sortFields[sort],
    sort_reverse: true,
    // The server ignores this unless its statistics are off.
    enable_queue_totals: true,
    columns: columnList(queueColumns),
  };
  const answer = asRecord(await api.request('GET', path`queues`, { ...options, query }));
  return { answer, queues: expectList<Fields>(api, answer.items) };
}

const sortFields = {
  messages: 'messages',
  ready: 'messages_ready',
  unacknowledged: 'messages_unacknowledged',
} as const;

const queueColumns = [
  ...['vhost', 'name', 'type', 'state', 'messages', 'messages_ready', 'messages_unacknowledged', 'consumers'],
  ...['message_stats.publish_details.rate', 'message_stats.deliver_get_details.rate'],
];

export function queueRecord(queue: Readonly<Record<string, unknown>>): QueueRecord {
  const stats = asRecord(queue.message_stats);
  return {
    vhost: textOf(queue.vhost) ?? '',
    name: textOf(queue.name) ?? '',
    type: textOf(queue.type),
    state: textOf(queue.state),
    messages: numberOf(queue.messages),
    ready: numberOf(queue.messages_ready),
    unacknowledged: numberOf(queue.messages_unacknowledged),
    consumers: typeof queue.consumers === 'number' ? queue.consumers : null,
    publish: rateIn(stats, 'publish'),
    deliver: rateIn(stats, 'deliver_get'),
  };
}

export const textOf = (value: unknown): string | null => (typeof value === 'string' ? value : null);

/** Derives the alarms from the node rows, without an extra request. */
export const alarmsOf = (rows: readonly ClusterNode[]): readonly AlarmRecord[] =>
  rows.flatMap(({ name: node = '', running, mem_alarm, disk_free_alarm, fd_used, fd_total }) => {
    if (running !== true) return [];
    const isFull = fd_used !== undefined && fd_total !== undefined && fd_total > 0 && fd_used >= fd_total;
    return [
      ...(mem_alarm === true ? [{ node, resource: 'memory' as const }] : []),
      ...(disk_free_alarm === true ? [{ node, resource: 'disk' as const }] : []),
      ...(isFull ? [{ node, resource: 'file_descriptors' as const }] : []),
    ];
  });
