import { logEntries } from '../checks/facts/log-entries.ts';
import { answering, type Snapshot } from '../checks/facts/snapshot.ts';
import type { CheckName, HealthFinding } from '../checks/finding.ts';
import { asUnknown } from '../errors.ts';
import {
  type Client,
  clientText,
  groupClients,
  listClients,
  newConnections,
  rankClients,
  topClientsText,
} from '../status/clients.ts';
import { lines } from '../text/advice.ts';
import { readLogEnd } from './log-end.ts';

type Ranking = readonly [lead: string, amountOf: (client: Client) => number | undefined];

const mostConnections = ({ connections }: Client) => connections.length;

const rankings: Partial<Record<CheckName, Ranking>> = {
  'file-descriptors': ['Clients with most connections', mostConnections],
  'connection-churn': ['Clients with most new connections', (client) => newConnections(client, Date.now())],
  // A channel gets its counts after a few seconds.
  'channel-churn': [
    'Clients with most new channels',
    ({ channels }) => channels.filter((one) => !('consumer_count' in one)).length,
  ],
};

/** Names the clients behind a finding about connections or channels. If they are unknown, its advice lists them. */
export async function withClients(finding: HealthFinding, { nodes, apiOnly }: Snapshot): Promise<HealthFinding> {
  const ranking = rankings[finding.check];
  const member = answering(nodes).find(({ name }) => name === finding.node);
  if (ranking === undefined || member === undefined) return finding;
  // A connection that lasts for one message is in no list, but the log has its login.
  const readsLog = finding.check === 'connection-churn' && !apiOnly;
  const logged = loginsIn((readsLog && (await readLogEnd(member.node).catch(asUnknown))) || '');
  const [lead, amountOf] = logged.length > 0 ? (['Clients with most logins', mostConnections] as const) : ranking;
  const clients = logged.length > 0 ? logged : await listClients(member.node.api, member.name).catch(asUnknown);
  const ranked = rankClients(clients ?? [], amountOf).slice(0, 3);
  if (clients === undefined || ranked.length === 0) return finding;
  return {
    ...finding,
    objects: ranked.map(({ client }) => ({ kind: 'client', name: clientText(client) })),
    advice: lines(`${lead} on ${member.name}: ${topClientsText(clients, amountOf)}`, finding.advice),
  };
}

/** The client's name for its connection comes first, so the user is the last that the entry names. */
const login =
  /^connection (?:<[\d.]+> \((\S+ -> \S+:\d+)(?: - (.*))?\)|(\S+ -> \S+:\d+)(?: - (.*))?): user '(.*?)' authenticated and granted/s;

/** Groups the logins of the minute before the last one. */
export function loginsIn(log: string): readonly Client[] {
  const logins = logEntries(log).flatMap(({ time, text }) => {
    const [, oldName, oldGiven, name = oldName ?? '', given = oldGiven, user] = login.exec(text) ?? [];
    const at = Date.parse(`${time.slice(0, 10)}T${time.slice(11, 19)}Z`);
    return user === undefined ? [] : [{ name, user, client_properties: { connection_name: given }, connected_at: at }];
  });
  const last = logins.at(-1)?.connected_at ?? 0;
  return groupClients(logins.filter(({ connected_at: at }) => at > last - 60_000));
}
