// Only the statistics of connections have the names that applications give them.

import { type Connection, listClientConnections, listConnections } from '../api/connections.ts';
import type { ManagementApi } from '../api/management-api.ts';
import { hasStatisticsDisabled } from '../api/overview.ts';
import { stopwatch } from '../async/clock.ts';
import { type Items, mapBatches } from '../async/items.ts';
import { poll } from '../async/poll.ts';
import type { Context } from '../cli/declaration/context.ts';
import { DataError } from '../errors.ts';
import { counted, folded } from '../format/prose.ts';
import { quotedName, shownName } from '../format/visible.ts';
import { givenNameOf } from '../status/clients.ts';
import { commandToType, lines } from '../text/advice.ts';
import { hasFeature } from '../versions/capabilities.ts';

/** Gives channels or consumers the `client_properties` of their connection, with only its name. */
export async function withClientProperties<Item>(
  api: ManagementApi,
  items: Items<Item>,
  connectionOf: (item: Item) => string | undefined,
): Promise<Items<Item>> {
  const connections = await listConnections(api, ['name', nameColumn]);
  const properties = new Map(connections.map((one) => [one.name, one.client_properties]));
  return mapBatches(items, (batch) =>
    batch.map((one) => ({ ...one, client_properties: properties.get(connectionOf(one)) })),
  );
}

const nameColumn = 'client_properties.connection_name';

/**
 * Returns the server's name of the connection whose client calls itself `typed`, or else `typed`. Throws DataError if
 * several do, or if the name of an open connection stays unknown. `provesAbsence` waits for connections that no list has yet.
 */
export async function connectionMeant(
  {
    cluster: { api },
    note,
    signal,
    version,
  }: Pick<Context<unknown, unknown>, 'cluster' | 'note' | 'signal' | 'version'>,
  typed: string,
  provesAbsence: boolean,
): Promise<string> {
  if (typed === '' || /:\d+ -> .*:\d+$/.test(typed)) return typed;
  const openNames = async () => new Set((await listClientConnections(api)).map(({ name }) => name));
  let unread = await openNames();
  if (unread.has(typed)) return typed;
  const mayLag = provesAbsence && !hasFeature((await version()).rabbitmq, 'connections_listed_at_once');
  const elapsed = stopwatch();
  let named: readonly Connection[] = [];
  const readNames = async () => {
    const sampled = await listConnections(api, ['name', 'user', 'vhost', nameColumn]);
    named = sampled.filter((one) => givenNameOf(one) === typed);
    unread = unread.difference(new Set(sampled.map(({ name }) => name)));
    if (unread.size > 0) unread = unread.intersection(await openNames());
    if (mayLag && named.length === 0 && elapsed() < 10_000) return false;
    return unread.size === 0 || named.length > 1;
  };
  // The statistics list a new connection within two of their intervals.
  const isKnown = (await hasStatisticsDisabled(api)) ? unread.size === 0 : await poll(readNames, 12_000, signal);
  const [first] = named;
  if (isKnown && named.length < 2) {
    if (first !== undefined)
      note(folded(`The client ${quotedName(typed)} has the connection ${connectionText(first)}.`));
    return first?.name ?? typed;
  }
  const problem = isKnown
    ? `${named.length} connections are named ${quotedName(typed)}`
    : `cannot tell which connection is named ${quotedName(typed)}, because the management statistics lack ${counted(unread.size, 'open connection')}`;
  const list = commandToType('list_connections', ['name', 'connection_name', 'user']);
  const some = named.slice(0, 5).map((one) => `  ${connectionText(one)}`);
  const hint = lines(...some, `Nothing was closed. Pass a value of the column name instead: ${list}`);
  throw new DataError(problem, { exitCode: 69, hint });
}

const connectionText = ({ name = '', user = '', vhost = '' }: Connection): string =>
  `${quotedName(name)} of user ${shownName(user)} in virtual host ${shownName(vhost)}`;
