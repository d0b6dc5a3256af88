import { type Connection, listConnections } from '../../api/connections.ts';
import { path } from '../../api/management-api.ts';
import { asRecord, expectList } from '../../api/shapes.ts';
import { clientText, groupClients } from '../../status/clients.ts';
import type { AnsweringNode, Snapshot } from './snapshot.ts';

const columns = ['name', 'user', 'state', 'channels', 'channel_max', 'send_pend', 'client_properties.connection_name'];
export const manyChannels = 10;
const pageSize = 50;
const lists = new WeakMap<Snapshot, Promise<readonly Connection[]>>();

/** Lists the connections that the statistics have, once for all checks of a snapshot. Throws API errors. */
export function connectionsOf(snapshot: Snapshot, { node }: AnsweringNode): Promise<readonly Connection[]> {
  return lists.getOrInsertComputed(snapshot, () => listConnections(node.api, columns));
}

/**
 * Returns all connections with `manyChannels` or more, and some others. One sorted page usually has them, and costs the
 * server a third of the whole list. Throws API errors.
 */
export async function withManyChannels(snapshot: Snapshot, member: AnsweringNode): Promise<readonly Connection[]> {
  const { api } = member.node;
  const query = { columns: columns.join(), sort: 'channels', sort_reverse: true, page: 1, page_size: pageSize };
  const { items } = asRecord(await api.request('GET', path`connections`, { query }));
  const page = expectList<Connection>(api, items);
  const fewest = page.at(-1)?.channels;
  const isEnough = page.length < pageSize || (typeof fewest === 'number' && fewest < manyChannels);
  return isEnough ? page : connectionsOf(snapshot, member);
}

/** During an alarm, the broker stops reading from a connection at its first message. Until then it is `blocking`. */
export const isBlocked = ({ state }: Connection): boolean => state === 'blocked';

/** `"billing" of user shop from 10.0.0.7`. */
export const ownerOf = (connection: Connection): string => groupClients([connection]).map(clientText).join();
