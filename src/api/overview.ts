import { type ManagementApi, path } from './management-api.ts';
import { asRecord, columnList, expectObject } from './shapes.ts';

/** A node's summary of itself and its cluster. Any management user may read it. */
export interface Overview {
  /** The node that answered: `rabbit@mq1`. */
  readonly node?: string;
  readonly cluster_name?: string;
  readonly rabbitmq_version?: string;
  /** The product's own counterpart of `rabbitmq_version`; since 3.8.3. */
  readonly product_name?: string;
  readonly product_version?: string;
  readonly management_version?: string;
  readonly erlang_version?: string;
  readonly erlang_full_version?: string;
  readonly cluster_tags?: Readonly<Record<string, unknown>>;
  readonly node_tags?: Readonly<Record<string, unknown>>;
  readonly default_queue_type?: string;
  readonly release_series_support_status?: string;
  readonly exchange_types?: readonly { readonly name?: string }[];
  /** False if HTTP may not change operator policies. Absent in versions without that setting. */
  readonly is_op_policy_updating_enabled?: boolean;
  readonly rates_mode?: string;
  readonly disable_stats?: boolean;
  readonly enable_queue_totals?: boolean;
  readonly message_stats?: Readonly<Record<string, unknown>>;
  readonly churn_rates?: Readonly<Record<string, unknown>>;
  readonly statistics_db_event_queue?: number;
  readonly object_totals?: {
    readonly channels?: number;
    readonly connections?: number;
    readonly consumers?: number;
    readonly exchanges?: number;
    readonly queues?: number;
  };
  readonly queue_totals?: {
    readonly messages?: number;
    readonly messages_ready?: number;
    readonly messages_unacknowledged?: number;
  };
  /** Listeners of all running nodes. Absent if the statistics are off. */
  readonly listeners?: readonly Listener[];
  readonly contexts?: readonly Readonly<Record<string, unknown>>[];
}

export interface Listener {
  readonly node?: string;
  /** `amqp`, `amqp/ssl`, `clustering`, `http`, `https`, … */
  readonly protocol?: string;
  /** For a Unix socket, its path. */
  readonly ip_address?: string;
  /** 0 for a Unix socket. Ask `isTcp` before using it. */
  readonly port?: number;
  /** With TLS, they name the `certfile` and the `cacertfile`. */
  readonly socket_opts?: unknown;
}

/** False for a Unix socket, and for any other listener that cannot be reached at a host and port. */
export const isTcp = (listener: Listener): listener is Listener & { readonly port: number } =>
  Number.isInteger(listener.port) && Number(listener.port) > 0;

export const isUnixSocket = ({ port }: Listener): boolean => port === 0;

/** `port 5672` or `the socket /run/amqp.sock`. */
export const listenerPlace = (listener: Listener): string =>
  isTcp(listener) ? `port ${listener.port}` : `the socket ${listener.ip_address}`;

/**
 * Fetches the overview without statistics, which is fast. The response then lacks the listeners but names the node for
 * users with any tag. Throws like ManagementApi.request.
 */
export async function getOverview(api: ManagementApi, columns?: readonly string[]): Promise<Overview> {
  const query = { disable_stats: true, columns: columnList(columns) };
  return expectObject(api, await api.request('GET', path`overview`, { query }));
}

/** The columns that identify the answering node and its versions. */
export const identityColumns: readonly string[] = ['node', 'rabbitmq_version', 'erlang_version'];

/** Fetches the full overview, with statistics. */
export async function getFullOverview(api: ManagementApi, columns?: readonly string[]): Promise<Overview> {
  return expectObject(
    api,
    await api.request('GET', path`overview`, columns && { query: { columns: columnList(columns) } }),
  );
}

/** Every listener of the cluster; empty without the monitoring tag or without statistics. Throws like `getOverview`. */
export async function getListeners(api: ManagementApi): Promise<readonly Listener[]> {
  const answer = asRecord(await api.request('GET', path`overview`, { query: { columns: 'listeners' } }));
  return Array.isArray(answer.listeners) ? answer.listeners.map(asRecord) : [];
}

/**
 * Returns true if the node keeps no statistics (`management.disable_stats`,
 * `management_agent.disable_metrics_collector`). Lists then silently omit data derived from them. Throws like
 * `getOverview`.
 */
export async function hasStatisticsDisabled(api: ManagementApi): Promise<boolean> {
  const answer = await api.request('GET', path`overview`, { query: { columns: 'disable_stats' } });
  return expectObject<Overview>(api, answer).disable_stats === true;
}

/** What a node's statistics contain. `counts` is `management.rates_mode = none`. */
export const statisticsModeOf = ({ disable_stats: isOff, rates_mode: mode }: Overview) =>
  isOff === true ? 'off' : mode === 'none' ? 'counts' : 'rates';

export async function getStatisticsMode(api: ManagementApi): Promise<ReturnType<typeof statisticsModeOf>> {
  const answer = await api.request('GET', path`overview`, { query: { columns: 'disable_stats,rates_mode' } });
  return statisticsModeOf(expectObject(api, answer));
}

/** Returns true if the node refuses changes to operator policies over HTTP. Throws like `getOverview`. */
export async function hasReadOnlyOperatorPolicies(api: ManagementApi): Promise<boolean> {
  return (await getOverview(api, ['node', 'is_op_policy_updating_enabled'])).is_op_policy_updating_enabled === false;
}

/** Needs the tag administrator. */
export async function putClusterName(api: ManagementApi, name: string): Promise<void> {
  await api.request('PUT', path`cluster-name`, { body: { name } });
}
