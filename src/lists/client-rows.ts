import type { ManagementApi } from '../api/management-api.ts';
import { getFullOverview } from '../api/overview.ts';
import { rateOf } from '../api/shapes.ts';
import type { Term } from '../format/erlang/term.ts';
import type { Row, Rows } from '../format/result.ts';
import { byteRate, type Client, channelCount, clientRate, listClients, newConnections } from '../status/clients.ts';
import { commandToType } from '../text/advice.ts';
import { amountTerm } from './columns/rates.ts';

type Note = (line: string) => void;

/** One row for each client, those with most connections first. */
export async function clientRows(
  api: ManagementApi,
  note: Note,
  vhost?: string,
): Promise<Rows & { readonly rows: readonly Row[] }> {
  const [clients, overview] = await Promise.all([listClients(api, undefined, vhost), getFullOverview(api)]);
  const now = Date.now();
  const opened = rateOf(overview.churn_rates, 'connection_created') ?? 0;
  const listed = clients.reduce((sum, client) => sum + (newConnections(client, now) ?? 0), 0);
  // The rate covers about 5 s.
  if (vhost === undefined && opened >= 1 && listed < (opened * 5) / 2)
    note(
      `Clients open ${opened} connections a second, and most of these close before they can be listed. To see which clients: ${commandToType('health', [], { 'connection-churn': '0' })}`,
    );
  const columns: Readonly<Record<string, (client: Client) => Term>> = {
    user: ({ user }) => user,
    peer_host: ({ host }) => host,
    connection_name: ({ name }) => name,
    connections: ({ connections }) => connections.length,
    new_connections: (client) => amountTerm(newConnections(client, now)),
    channels: (client) => amountTerm(channelCount(client)),
    publish_rate: (client) => amountTerm(clientRate(client, 'publish')),
    deliver_rate: (client) => amountTerm(clientRate(client, 'deliver_get')),
    unroutable_rate: (client) => amountTerm(clientRate(client, 'drop_unroutable', 'return_unroutable')),
    recv_oct_rate: (client) => amountTerm(byteRate(client, 'recv_oct')),
    send_oct_rate: (client) => amountTerm(byteRate(client, 'send_oct')),
  };
  const rows = clients.map((client) => Object.values(columns).map((cell) => cell(client)));
  return { kind: 'rows', columns: Object.keys(columns), rows, streamed: true };
}
