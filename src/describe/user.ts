import { type Connection, listConnections, listUserConnections } from '../api/connections.ts';
import { listUserLimits } from '../api/limits.ts';
import { type ManagementApi, path } from '../api/management-api.ts';
import { listUserPermissions, listUserTopicPermissions } from '../api/permissions.ts';
import { expectObject } from '../api/shapes.ts';
import { getUser, tagsOf } from '../api/users.ts';
import { mapSideBySide } from '../async/side-by-side.ts';
import { NoSuchUser, NotFound, type ReportGap } from '../errors.ts';
import { counted } from '../format/prose.ts';
import { givenNameOf } from '../status/clients.ts';
import { commandToType } from '../text/advice.ts';
import { Gaps } from './gaps.ts';
import { judgeAccess, type Resource } from './user-access.ts';

/** The JSON of `describe-user`. Null means unknown, and `unknown` has the reasons. */
export type UserDescription = Awaited<ReturnType<typeof describeUser>>;

/** Reads all about one user except its password hash. Throws NoSuchUser, and the API errors of its lookup. */
export async function describeUser(api: ManagementApi, reportGap: ReportGap, name: string, resource?: Resource) {
  const gaps = new Gaps(reportGap);
  const user = await getUser(api, name).catch(unlessMissing);
  const stored = <T>(subject: string, read: () => Promise<T>) => user && gaps.read(subject, read);
  const [limits, permissions, topics, connections] = await Promise.all([
    stored('limits', () => listUserLimits(api, name)),
    stored('permissions', () => listUserPermissions(api, name)),
    stored('topic permissions', () => listUserTopicPermissions(api, name)),
    gaps.read('connections', () => readConnections(api, name, gaps)),
  ]);
  if (user === undefined && !connections?.length)
    throw new NoSuchUser(`User "${name}" does not exist in RabbitMQ's internal database`, {
      exitCode: 67,
      hint: `Users of LDAP or OAuth 2 are not stored there. To list the stored users: ${commandToType('list_users')}`,
    });
  if (user === undefined) {
    const reason = `the user has ${counted(connections?.length ?? 0, 'connection')}, but is not in the internal database, so another backend decides`;
    gaps.fail('tags, limits, permissions', reason);
  }
  const hasPassword = user?.has_password ?? (user?.password_hash === undefined ? null : user.password_hash !== '');
  const access = resource && (await judgeAccess(api, gaps, { name, hasPassword, permissions, topics }, resource));
  return {
    user: name,
    tags: user === undefined ? null : tagsOf(user),
    has_password: hasPassword,
    limits: limits ? (Object.assign({}, ...limits.map(({ value }) => value)) as Record<string, number>) : null,
    permissions: permissions?.map(({ vhost, configure, write, read }) => ({ vhost, configure, write, read })) ?? null,
    topic_permissions: topics?.map(({ vhost, exchange, write, read }) => ({ vhost, exchange, write, read })) ?? null,
    connections: connections ?? null,
    access: access ?? null,
    unknown: gaps.all,
  };
}

function unlessMissing(error: unknown): undefined {
  if (!(error instanceof NotFound)) throw error;
}

/** The user's list is current. The statistics add details, except in a connection's first seconds. */
async function readConnections(api: ManagementApi, user: string, gaps: Gaps) {
  const open = await listUserConnections(api, user);
  const columns = ['name', 'connected_at', 'client_properties.connection_name'];
  const lookUp = async (name = '') =>
    expectObject<Connection>(
      api,
      await api.request('GET', path`connections/${name}`, { query: { columns: columns.join() } }),
    );
  const sampled = await gaps.read('client names', async () =>
    open.length > mostLookups
      ? listConnections(api, columns)
      : mapSideBySide(open, ({ name }) => lookUp(name).catch(unlessMissing)),
  );
  const details = new Map(sampled?.map((one) => [one?.name, one]));
  return open.map(({ name = '', vhost = '', node = '' }) => {
    const found = details.get(name) ?? {};
    const since = typeof found.connected_at === 'number' ? found.connected_at : null;
    return { name, vhost, node, connection_name: givenNameOf(found) ?? null, connected_at: since };
  });
}

/** Beyond this, the list of all connections costs less than one request for each. */
const mostLookups = 16;
