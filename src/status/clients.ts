import {
  type Channel,
  type Connection,
  channelItems,
  inVhost,
  listClientConnections,
  listConnections,
} from '../api/connections.ts';
import type { ManagementApi } from '../api/management-api.ts';
import { getStatisticsMode } from '../api/overview.ts';
import { asRecord, messageRate, rateColumns, rateOf } from '../api/shapes.ts';
import { collectItems } from '../async/items.ts';
import { quotedName, shownName } from '../format/visible.ts';
import { joinFirst } from '../text/first-few.ts';

/** All connections that share a user, a host and a name. */
export interface Client {
  readonly user: string;
  /** Empty for a client inside a broker, such as a shovel. */
  readonly host: string;
  /** The name that the application gave its connections; empty if it gave none, or if it is unknown. */
  readonly name: string;
  readonly connections: readonly Connection[];
  readonly channels: readonly Channel[];
}

/**
 * Returns the clients of one node or of all, those with most connections first. It reads no statistics, so it also sees
 * a node that has stopped reporting, but no names or channels. Throws API errors.
 */
export async function clientsWithMostConnections(api: ManagementApi, node?: string): Promise<readonly Client[]> {
  const all: readonly Connection[] = (await listClientConnections(api)).map((one) => ({ ...one }));
  return groupClients(all.filter((one) => node === undefined || one.node === node));
}

/** Like `clientsWithMostConnections`, with the names, channels and rates that the statistics have. */
export async function listClients(api: ManagementApi, node?: string, vhost?: string): Promise<readonly Client[]> {
  const mode = await getStatisticsMode(api);
  const channelColumns = [
    'user',
    'vhost',
    'node',
    'connection_details.name',
    ...rateColumns(channelRates, 'consumer_count'),
  ];
  const [tracked, sampled, channels] = await Promise.all([
    listClientConnections(api),
    mode === 'off' ? [] : listConnections(api, connectionColumns),
    mode === 'off' ? [] : collectItems(channelItems(api, channelColumns)),
  ]);
  const byName = new Map([...tracked, ...sampled].map((one): [unknown, Connection] => [one.name, { ...one }]));
  const isHere = (one: Connection | Channel) => (node === undefined || one.node === node) && inVhost(vhost)(one);
  const rated = mode === 'rates' ? channels : channels.map((one) => ({ ...one, message_stats: null }));
  return groupClients([...byName.values()].filter(isHere), rated.filter(isHere));
}

const channelRates = ['publish', 'deliver_get', 'drop_unroutable', 'return_unroutable'];
const connectionColumns = [
  ...['name', 'user', 'vhost', 'node', 'channels', 'connected_at', 'client_properties.connection_name'],
  ...['recv_oct_details.rate', 'send_oct_details.rate'],
];

/** Groups by user, host and name, and sorts by the number of connections. A channel may outlive its listed connection. */
export function groupClients(connections: readonly Connection[], channels: readonly Channel[] = []): readonly Client[] {
  const clients = new Map<string, Client & { connections: Connection[]; channels: Channel[] }>();
  const clientOf = (connection: Connection) => {
    const { user = '', name: addresses = '' } = connection;
    // The list without statistics has the client's address only here: `10.0.0.1:51234 -> 10.0.0.2:5672`.
    const host = /^\[?(.*?)\]?:\d+ -> /.exec(addresses)?.[1] ?? '';
    const name = givenNameOf(connection) ?? '';
    const key = JSON.stringify([user, host, name]);
    return clients.getOrInsert(key, { user, host, name, connections: [], channels: [] });
  };
  for (const connection of connections) clientOf(connection).connections.push(connection);
  const byName = new Map(connections.map((one) => [one.name, one]));
  for (const channel of channels) {
    const { user = '', connection_details: { name = '' } = {} } = channel;
    clientOf(byName.get(name) ?? { user, name }).channels.push(channel);
  }
  return [...clients.values()].toSorted((a, b) => b.connections.length - a.connections.length);
}

export function givenNameOf({ client_properties: properties }: Connection): string | undefined {
  const name = asRecord(properties).connection_name;
  return typeof name === 'string' ? name : undefined;
}

/** Adds up what is known. Undefined if nothing is. */
function sumOf(values: readonly unknown[]): number | undefined {
  const known = values.filter((value) => typeof value === 'number');
  return known.length === 0 ? undefined : Math.round(known.reduce((sum, value) => sum + value, 0) * 10) / 10;
}

/** Messages a second. Only AMQP 0-9-1 has channels, and the broker counts the messages of no other client. */
export const clientRate = ({ channels }: Client, ...counters: readonly string[]): number | undefined =>
  sumOf(channels.map((channel) => messageRate(channel, counters, 'consumer_count')));

export const byteRate = ({ connections }: Client, counter: 'recv_oct' | 'send_oct'): number | undefined =>
  sumOf(connections.map((connection) => rateOf(connection, counter)));

export const channelCount = ({ connections, channels }: Client): number | undefined =>
  channels.length > 0 ? channels.length : sumOf(connections.map((one) => one.channels));

/** Counts the open connections that began in the minute before `now`. Undefined if none has statistics. */
export const newConnections = ({ connections }: Client, now: number): number | undefined =>
  sumOf(connections.map(({ connected_at: at }) => (typeof at === 'number' ? Number(at > now - 60_000) : undefined)));

/** `"billing" of user shop from 10.0.0.7`. */
export const clientText = ({ user, host, name }: Pick<Client, 'user' | 'host' | 'name'>): string =>
  `${name === '' ? '' : `${quotedName(name)} of `}user ${shownName(user)} ${host === '' ? 'inside the broker' : `from ${host}`}`;

/** Returns the clients whose amount is above 0, the largest first. */
export const rankClients = (clients: readonly Client[], amountOf: (client: Client) => number | undefined) =>
  clients
    .map((client) => ({ client, amount: amountOf(client) ?? 0 }))
    .filter(({ amount }) => amount > 0)
    .toSorted((a, b) => b.amount - a.amount);

/** Names the first three: `user shop from 10.0.0.7 (968), …`. By default it counts connections. Empty if there are none. */
export const topClientsText = (
  clients: readonly Client[],
  amountOf: (client: Client) => number | undefined = ({ connections }) => connections.length,
): string =>
  joinFirst(
    rankClients(clients, amountOf).map(({ client, amount }) => `${clientText(client)} (${amount})`),
    3,
  );
