import type { ManagementApi } from '../api/management-api.js';
import { path } from '../api/management-api.js';
import { type ClusterNode, listNodes } from '../api/nodes.js';
import { asRecord, columnList, expectList } from '../api/shapes.js';
import type { NodeRecord, RatesRecord, TotalsRecord } from './record.js';

/** Cluster-wide statistics as one node reports them. */
export interface Statistics {
  readonly totals: TotalsRecord;
  readonly rates: RatesRecord;
  readonly rows: readonly ClusterNode[];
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
  const columns = ['queue_totals', 'object_totals', 'message_stats', 'churn_rates', 'rates_mode'];
  const [overview, rows] = await Promise.all([
    api.request('GET', path`overview`, { query: { columns: columnList(columns) } }),
    listNodes(api, nodeColumns),
  ]);
  const { queue_totals: queued, object_totals: objects, ...stats } = asRecord(overview);
  return { totals: totalsOf(asRecord(queued), asRecord(objects)), rates: ratesOf(stats), rows };
}

/** Converts a node row to a record. The caller adds `http`. */
export function nodeRecord(row: ClusterNode & { readonly name: string }): Omit<NodeRecord, 'http' | 'version'> {
  return {
    ...{
      name: row.name,
      running: row.running ?? null,
      drained: row.being_drained ?? null,
      uptime: numberOf(row.uptime),
    },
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

type Fields = Readonly<Record<string, unknown>>;

function totalsOf(queued: Fields, objects: Fields): TotalsRecord {
  return {
    messages: numberOf(queued.messages),
    ready: numberOf(queued.messages_ready),
    unacknowledged: numberOf(queued.messages_unacknowledged),
    ...{ queues: numberOf(objects.queues), connections: numberOf(objects.connections) },
    ...{ channels: numberOf(objects.channels), consumers: numberOf(objects.consumers) },
  };
}

/** The API omits the rate of an event that never happened (0), and all rates if statistics are off (null). */
function ratesOf({ message_stats, churn_rates, rates_mode }: Fields): RatesRecord {
  const [messages, churn] = [asRecord(message_stats), asRecord(churn_rates)];
  const missingRate = message_stats === undefined || rates_mode === 'none' ? null : 0;
  const rateOf = (stats: Fields, name: string) => rateIn(stats, name) ?? missingRate;
  return {
    ...{
      publish: rateOf(messages, 'publish'),
      confirm: rateOf(messages, 'confirm'),
      deliver: rateOf(messages, 'deliver_get'),
    },
    ...{ acknowledge: rateOf(messages, 'ack'), redeliver: rateOf(messages, 'redeliver') },
    unroutable: sum(rateOf(messages, 'return_unroutable'), rateOf(messages, 'drop_unroutable')),
    ...{
      connections_opened: rateOf(churn, 'connection_created'),
      connections_closed: rateOf(churn, 'connection_closed'),
    },
    ...{ channels_opened: rateOf(churn, 'channel_created'), queues_declared: rateOf(churn, 'queue_declared') },
  };
}

/** Reads a rate such as `publish_details.rate`. */
export const rateIn = (stats: Fields, name: string): number | null => numberOf(asRecord(stats[`${name}_details`]).rate);

const sum = (one: number | null, other: number | null): number | null =>
  one === null && other === null ? null : (one ?? 0) + (other ?? 0);

const usage = (amount: unknown, limit: unknown) => ({ used: numberOf(amount), limit: numberOf(limit) });

/** Up to 3.x, some statistics are strings when unavailable. */
const numberOf = (value: unknown): number | null =>
  typeof value === 'number' ? value : value instanceof Number ? Number(value) : null;
