import { collectItems, type Items, mapBatches } from '../async/items.ts';
import { NotOverHttp } from '../errors.ts';
import { type ManagementApi, path, type RequestOptions } from './management-api.ts';
import type { Queue } from './queues.ts';
import { isFound } from './refusals.ts';
import { columnList, expectList, streamItems } from './shapes.ts';

/** A client connection of any protocol. Without statistics, the server reports only name, user, virtual host and node. */
export interface Connection {
  readonly name?: string;
  readonly vhost?: string;
  readonly user?: string;
  readonly node?: string;
  /** `network`, or `direct` for clients inside a node. */
  readonly type?: string;
  /** Such as `AMQP 0-9-1`, `MQTT 3.1.1`, `STOMP 1.2`, `stream`. */
  readonly protocol?: string;
  readonly host?: string;
  readonly peer_host?: string;
  readonly [column: string]: unknown;
}

/** Lists the connections of all virtual hosts visible to the user. The data is up to 5 s old. */
export const listConnections = (...args: Parameters<typeof connectionItems>): Promise<readonly Connection[]> =>
  collectItems(connectionItems(...args));

/** Streaming version of `listConnections`. The list of one virtual host needs the statistics. */
export function connectionItems(api: ManagementApi, columns?: readonly string[], vhost?: string): Items<Connection> {
  const from = vhost === undefined ? path`connections` : path`vhosts/${vhost}/connections`;
  return streamItems(api, from, { columns: columnList(columns) });
}

/** Selects the connections or channels of one virtual host, or all of them. They need the column `vhost`. */
export const inVhost =
  (wanted: string | undefined) =>
  ({ vhost }: { readonly vhost?: string }): boolean =>
    wanted === undefined || vhost === wanted;

/** A client's connection, of any protocol. */
export interface ClientConnection {
  /** `10.0.0.1:51234 -> 10.0.0.2:5672`. */
  readonly name?: string;
  readonly vhost?: string;
  readonly user?: string;
  /** The node that it is connected to. */
  readonly node?: string;
}

/**
 * Lists all connections to the cluster, or only the user's own without the tag monitoring or administrator. The list is
 * current up to 4.2; in 4.3 a new connection appears after a few seconds.
 */
export async function listClientConnections(api: ManagementApi): Promise<readonly ClientConnection[]> {
  return expectList(api, await api.request('GET', path`connections`, { query: bypassStatistics }));
}

/** Lists a user's connections. The list is current in every version since 3.10.8. Throws NotFound on older versions. */
export async function listUserConnections(api: ManagementApi, user: string): Promise<readonly ClientConnection[]> {
  return expectList(api, await api.request('GET', path`connections/username/${user}`));
}

/**
 * Throws NotOverHttp if a header cannot carry the close reason unchanged. 3.10.8 reads non-ASCII headers as UTF-8,
 * 4.0.5 as Latin-1.
 */
export function checkCloseReason(explanation: string): void {
  if (/[^ -~]|^\s|\s$/.test(explanation))
    throw new NotOverHttp('HTTP cannot send this explanation to the clients unchanged');
}

/**
 * Closes a connection; returns false if the server does not find it. `reason` is sent to the client and must pass
 * `checkCloseReason`. Call it through `connectionCloser`, which knows the lookup that works in each version.
 */
export function closeClientConnection(
  api: ManagementApi,
  name: string,
  reason: string,
  { throughStatistics = false, ...limit }: Limit & { readonly throughStatistics?: boolean } = {},
): Promise<boolean> {
  const query = throughStatistics ? {} : bypassStatistics;
  const headers = { 'x-reason': reason };
  return isFound(api.request('DELETE', path`connections/${name}`, { query, headers, ...limit }));
}

/** Whether the statistics have the connection. Unlike their list, this answer is never cached. */
export const isInStatistics = (api: ManagementApi, name: string): Promise<boolean> =>
  isFound(api.request('GET', path`connections/${name}`, { query: { columns: 'name' } }));

type Limit = Pick<RequestOptions, 'deadline'>;

/** Closes the connections of a user in all virtual hosts. `reason` must pass `checkCloseReason`. Needs 3.10.8. */
export async function closeUserConnections(
  api: ManagementApi,
  user: string,
  reason: string,
  limit: Limit = {},
): Promise<void> {
  await api.request('DELETE', path`connections/username/${user}`, { headers: { 'x-reason': reason }, ...limit });
}

/** Bypasses the statistics, which neither list nor find a connection during its first seconds. */
const bypassStatistics = { disable_stats: true };

/** A channel of AMQP 0-9-1; a new one has no counts yet. */
export interface Channel {
  readonly name?: string;
  readonly number?: number;
  readonly user?: string;
  readonly vhost?: string;
  readonly connection_details?: { readonly name?: string; readonly peer_host?: string };
  readonly [column: string]: unknown;
}

/** Streams the channels of one virtual host, or of all visible to the user. The data is up to 5 s old. */
export function channelItems(api: ManagementApi, columns?: readonly string[], vhost?: string): Items<Channel> {
  const from = vhost === undefined ? path`channels` : path`vhosts/${vhost}/channels`;
  return streamItems(api, from, { columns: columnList(columns) });
}

/** A session of AMQP 1.0. Each outgoing link is a consumer. */
export interface Session {
  readonly outgoing_links?: readonly { readonly queue_name?: string }[];
}

/** Lists the current sessions of an AMQP 1.0 connection. Throws NotFound if it has closed, and fails before 4.1. */
export async function listSessions(api: ManagementApi, connection: string): Promise<readonly Session[]> {
  return expectList(api, await api.request('GET', path`connections/${connection}/sessions`));
}

/** A consumer, as its channel knows it. HTTP has no pids: `channel_details` names the connection instead. */
export interface Consumer {
  readonly consumer_tag?: string;
  readonly queue?: { readonly name?: string; readonly vhost?: string };
  readonly channel_details?: {
    readonly name?: string;
    readonly connection_name?: string;
    readonly node?: string;
    readonly number?: number;
    readonly user?: string;
    readonly peer_host?: string;
  };
  readonly ack_required?: boolean;
  readonly exclusive?: boolean;
  readonly prefetch_count?: number;
  readonly active?: boolean;
  readonly activity_status?: string;
  /** Timeout in ms. */
  readonly consumer_timeout?: number | string;
  readonly arguments?: Readonly<Record<string, unknown>>;
  readonly [column: string]: unknown;
}

/** Whether a consumer in the `consumer_details` of a queue may get messages. */
export function isActiveConsumer(consumer: Consumer, queue: Queue): boolean {
  // A consumer that has handed over can keep its status (4.0.5), so the queue must name it too.
  if (consumer.activity_status === 'single_active' && queue.type === 'quorum')
    return queue.single_active_consumer_tag === consumer.consumer_tag;
  // 3.13 calls every consumer of a stream inactive, but gives the right status.
  return consumer.active !== false || consumer.activity_status === 'up';
}

/**
 * Streams the consumers of one virtual host, or of all visible to the user. Throws NotFound if the virtual host does
 * not exist.
 */
export function consumerItems(api: ManagementApi, vhost?: string, columns?: readonly string[]): Items<Consumer> {
  const target = vhost === undefined ? path`consumers` : path`consumers/${vhost}`;
  return streamItems(api, target, { columns: columnList(columns) });
}

/** Like `consumerItems`, without the subscriptions of the stream protocol. They have a generated tag and channel 0 or none. */
export function queueConsumerItems(
  api: ManagementApi,
  vhost: string | undefined,
  columns: readonly string[],
): Items<Consumer> {
  const isSubscription = ({ consumer_tag = '', channel_details }: Consumer) =>
    /^stream\.subid-\d+$/.test(consumer_tag) && !channel_details?.number;
  const all = consumerItems(api, vhost, [...new Set([...columns, 'consumer_tag', 'channel_details'])]);
  return mapBatches(all, (batch) => batch.filter((consumer) => !isSubscription(consumer)));
}
