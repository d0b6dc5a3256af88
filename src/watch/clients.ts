import { type ManagementApi, path, type RequestOptions } from '../api/management-api.ts';
import { asRecord, columnList } from '../api/shapes.ts';
import { formatAmount, formatBytes, formatRate } from './format-numbers.ts';
import type { ScreenColumn } from './layout.ts';
import { type Fields, numberOf, pageSize, rateIn, textOf } from './requests.ts';
import { containsText } from './screen-state.ts';

export type ClientList = 'connections' | 'channels';

/**
 * Fetches the busiest connections or channels that match the filter, and counts all matches. The server filters only by
 * address, so the list is streamed and filtered here. API errors propagate.
 */
export async function fetchClients(
  api: ManagementApi,
  list: ClientList,
  filter: string,
  options: RequestOptions,
): Promise<{ readonly clients: readonly Fields[]; readonly count: number }> {
  const query = { columns: columnList([...searchedFields, ...listedFields[list]]) };
  let clients: readonly Fields[] = [];
  let count = 0;
  for await (const batch of api.items(path`${list}`, { ...options, query })) {
    const matches = batch.map(asRecord).filter((client) => clientMatches(client, filter));
    count += matches.length;
    clients = [...clients, ...matches].sort(busiestFirst).slice(0, pageSize);
  }
  return { clients, count };
}

const searchedFields = ['name', 'user', 'vhost', 'node', 'state'];

const listedFields: Readonly<Record<ClientList, readonly string[]>> = {
  connections: [
    'client_properties.connection_name',
    'protocol',
    'channels',
    'recv_oct_details.rate',
    'send_oct_details.rate',
  ],
  channels: [
    'messages_unacknowledged',
    'prefetch_count',
    'consumer_count',
    'message_stats.publish_details.rate',
    'message_stats.deliver_get_details.rate',
  ],
};

export const clientMatches = (client: Fields, filter: string): boolean =>
  [givenName(client), ...searchedFields.map((field) => textOf(client[field]))].some((text) =>
    containsText(text ?? '', filter),
  );

/** The name that the application gave its connection. */
export const givenName = (client: Fields): string | null => textOf(asRecord(client.client_properties).connection_name);

/** A channel's unacknowledged messages, or a connection's bytes per second. */
const loadOf = (client: Fields): number =>
  numberOf(client.messages_unacknowledged) ?? (rateIn(client, 'recv_oct') ?? 0) + (rateIn(client, 'send_oct') ?? 0);

const busiestFirst = (a: Fields, b: Fields): number =>
  loadOf(b) - loadOf(a) || (String(a.name) < String(b.name) ? -1 : 1);

/** Drops the server's address from `10.0.0.7:51234 -> 10.0.0.1:5672 (1)`. */
export const clientAddress = (client: Fields): string => (textOf(client.name) ?? '–').replace(/ -> \S+/, '');

/** The columns of the list. `title` heads the first one. */
export function clientColumns(list: ClientList, title: string): readonly ScreenColumn<Fields>[] {
  return [
    {
      title,
      width: 0,
      rank: 99,
      show: (client) => [givenName(client), clientAddress(client)].filter(Boolean).join(' '),
    },
    textColumn('user', 10, 70),
    textColumn('vhost', 16, 20),
    textColumn('node', 20, 10),
    { ...textColumn('state', 8, 80), tone: ({ state }) => (/^(block|flow)/.test(String(state)) ? 'warn' : 'plain') },
    ...ownColumns[list],
  ];
}

function textColumn(field: string, width: number, rank: number): ScreenColumn<Fields> {
  return { title: field, width, rank, show: (client) => textOf(client[field]) ?? '–' };
}

function numberColumn(title: string, rank: number, show: (client: Fields) => string): ScreenColumn<Fields> {
  return { title, width: 8, align: 'right', rank, show };
}

const ownColumns: Readonly<Record<ClientList, readonly ScreenColumn<Fields>[]>> = {
  connections: [
    textColumn('protocol', 12, 5),
    numberColumn('channels', 40, (client) => formatAmount(numberOf(client.channels))),
    numberColumn('in/s', 60, (client) => formatBytes(rateIn(client, 'recv_oct'))),
    numberColumn('out/s', 50, (client) => formatBytes(rateIn(client, 'send_oct'))),
  ],
  channels: [
    numberColumn('unacked▾', 90, (client) => formatAmount(numberOf(client.messages_unacknowledged))),
    numberColumn('prefetch', 60, (client) => formatAmount(numberOf(client.prefetch_count))),
    numberColumn('cons.', 50, (client) => formatAmount(numberOf(client.consumer_count))),
    numberColumn('in/s', 30, (client) => formatRate(rateIn(asRecord(client.message_stats), 'publish'))),
    numberColumn('out/s', 30, (client) => formatRate(rateIn(asRecord(client.message_stats), 'deliver_get'))),
  ],
};
