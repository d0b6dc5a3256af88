import {
  type ClientConnection,
  closeUserConnections,
  listClientConnections,
  listUserConnections,
} from '../../api/connections.ts';
import { listUserPermissions, type Permission } from '../../api/permissions.ts';
import { emptyIfNotFound, isFound } from '../../api/refusals.ts';
import { mapSideBySide, requestsAtOnce } from '../../async/side-by-side.ts';
import { joinNames } from '../../checks/finding.ts';
import { connectionCloser } from '../../cluster/connection-closer.ts';
import { StaleConnections } from '../../cluster/stale-connections.ts';
import { CheckFailed, CliError, Interrupted, TimedOut } from '../../errors.ts';
import { counted } from '../../format/prose.ts';
import { hasFeature } from '../../versions/capabilities.ts';
import type { VhostRun } from './vhost-run.ts';

/** A run disconnects several times, and would otherwise wait for the same stale connection each time. */
const staleOf = new WeakMap<VhostRun, StaleConnections>();

/** Closes the selected connections, and waits until they are gone. `permissions` names the users to ask for. */
export async function disconnect(
  run: VhostRun,
  vhost: string,
  selects: (connection: ClientConnection) => boolean,
  permissions = run.record.access?.permissions ?? [],
) {
  const { cluster, version: rabbitmq, explanation } = run;
  const { clock, signal } = run.engine;
  const stale = staleOf.getOrInsertComputed(run, () => new StaleConnections(cluster, clock));
  // A run that fails in its lock-out lets the clients in again, so it does not wait long for one connection.
  const limit = run.position.state === 'lock-out' ? { deadline: Math.ceil(run.position.timeout / 6) * 1000 } : {};
  const closeByName = connectionCloser(cluster, { rabbitmq, explanation, clock, signal, limit, stale });
  const close = (connection: ClientConnection) =>
    closeByName(connection.name ?? '').catch((error: unknown) => {
      throw error instanceof TimedOut && limit.deadline ? unclosed(connection, limit.deadline, error) : error;
    });
  const isSelected = (connection: ClientConnection) => connection.vhost === vhost && selects(connection);
  const [triedUsers, closing] = [new Set<string>(), new Set<string | undefined>()];
  let before = 0;
  const closeAll = async () => {
    const listed = await connectionsIn(run, vhost, permissions);
    stale.keepOnly(listed);
    const open = await stale.without(listed.filter(selects));
    // A closed connection is listed until its client has answered, so it is closed again only if none has gone.
    if (open.length >= before) closing.clear();
    before = open.length;
    const users = usersForBulk(open, rabbitmq).filter((user) => !triedUsers.has(user));
    await run.each('disconnecting users', users, async (user) => {
      triedUsers.add(user);
      for (const { name } of await closeInBulk(run, user, isSelected)) closing.add(name);
    });
    const rest = open.filter(({ name }) => !closing.has(name));
    await run.each('closing connections', rest, (one) => close(one).then(() => closing.add(one.name)));
    const reason = `clients are still connected to ${vhost}: ${joinNames(open.map(connectionText))}`;
    return open.length === 0 || { reason, left: open.length };
  };
  // A client that has just passed the access check is listed a moment later.
  await run.wait(closeAll, { times: 2 });
}

const unclosed = (connection: ClientConnection, ms: number, cause: TimedOut) =>
  new CheckFailed(
    `${connection.node} has not closed the connection of ${connectionText(connection)} within ${ms / 1000} s`,
    {
      hint: 'Stop that client, and resume. If it has gone already, or collect_statistics_interval is long, resume with --state-timeout lock-out=1200.',
      cause,
    },
  );

/** The users with many connections; all users, if the server finds a single connection only after its statistics do. */
function usersForBulk(connections: readonly ClientConnection[], rabbitmq: string): readonly string[] {
  const few = hasFeature(rabbitmq, 'connection_lookup_across_nodes') ? requestsAtOnce : 0;
  const counts = new Map<string, number>();
  for (const { user = '' } of connections) counts.set(user, (counts.get(user) ?? 0) + 1);
  return [...counts].filter(([, count]) => count > few).map(([user]) => user);
}

/**
 * Closes all connections of a user with one request, and returns them. That request reaches every virtual host, so it
 * is sent only if the user has no other connection and no permission to open one.
 */
async function closeInBulk(
  run: VhostRun,
  user: string,
  isSelected: (connection: ClientConnection) => boolean,
): Promise<readonly ClientConnection[]> {
  const { api, explanation } = run;
  if (!hasFeature(run.version, 'bulk_close_of_user_connections')) return [];
  const permissions = listUserPermissions(api, user);
  if (!(await isFound(permissions)) || (await permissions).length > 0) return [];
  const connections = await listUserConnections(api, user);
  if (!connections.every(isSelected)) return [];
  run.report(`closing ${counted(connections.length, 'connection')} of user ${user}`);
  const limit = connections.length > requestsAtOnce ? {} : { deadline: 3000 };
  await closeUserConnections(api, user, explanation, limit).catch((error: unknown) => {
    if (!(error instanceof CliError) || error instanceof Interrupted) throw error;
    // The broker may still be closing them. If none goes, they are closed singly.
    run.engine.emit({ event: 'note', message: `the request to disconnect user ${user} failed: ${error.message}` });
  });
  return connections;
}

/** Lists the current connections. */
export async function connectionsIn(
  { api, version }: Pick<VhostRun, 'api' | 'version'>,
  vhost: string,
  permissions: readonly Permission[],
): Promise<readonly ClientConnection[]> {
  const users = hasFeature(version, 'user_connections_listed_sooner') ? [...permissions, { user: 'none' }] : [];
  const lists = [
    await listClientConnections(api),
    ...(await mapSideBySide(users, ({ user = '' }) => emptyIfNotFound(api, listUserConnections(api, user)))),
  ];
  const found = lists.flat().filter((connection) => connection.vhost === vhost);
  return [...new Map(found.map((connection) => [connection.name, connection])).values()];
}

/** True for a shovel or federation link inside a node. Its name is a process id. */
export const hasNoUser = ({ user, name = '' }: ClientConnection): boolean => user === 'none' && name.startsWith('<');

export const connectionText = ({ user, name }: ClientConnection): string => `${user} (${name})`;
