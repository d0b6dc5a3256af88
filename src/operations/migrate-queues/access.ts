// Keeps clients out of a virtual host and lets them in again. Removed permissions stop clients but not rabbitctl's
// shovels, which have no user. A connection limit of 0 refuses them too, so it is lifted before they connect.

import { listVhostLimits } from '../../api/limits.js';
import { type ManagementApi, path } from '../../api/management-api.js';
import { listParameters, type Parameter, putParameter } from '../../api/parameters.js';
import { deletePermission, listVhostPermissions, type Permission, putPermission } from '../../api/permissions.js';
import { isFound } from '../../api/refusals.js';
import { asRecord } from '../../api/shapes.js';
import { getUser } from '../../api/users.js';
import { getVhost } from '../../api/vhosts.js';
import { disconnect, hasNoUser } from './connections.js';
import type { MigrationRun } from './migration-run.js';
import { localVhostOf, uriKeys, withPause } from './plan/link-uris.js';
import { isTemporary } from './plan/record.js';

/** Saves the permissions and the connection limit, removes them, pauses other shovels and closes the connections. */
export async function lockOut(run: MigrationRun, vhost: string): Promise<void> {
  const { api, record } = run;
  const present = await listVhostPermissions(api, vhost);
  const saved = record.access ?? {
    vhost,
    since: run.engine.clock.now(),
    permissions: [],
    maxConnections: await connectionLimit(api, vhost),
  };
  const removed = saved.permissions.filter(({ user }) => !present.some((row) => row.user === user));
  await run.save({ access: { ...saved, permissions: [...removed, ...present] } });
  await setShovelsPaused(run, vhost, true);
  const others = present.filter(({ user }) => user !== run.user);
  await run.each('removing permissions', others, ({ user = '' }) => isFound(deletePermission(api, vhost, user)));
  // After an interrupted replacement a queue may be missing, and only the limit keeps every publisher out.
  if (record.done.at(-1) !== 'move-out') await setConnectionLimit(api, vhost, undefined);
  await disconnect(run, vhost, (connection) => !hasNoUser(connection));
}

/** Refuses and closes every connection, even those that permissions do not stop. Declaring over HTTP still works. */
export async function refuseAllConnections(run: MigrationRun, vhost: string): Promise<void> {
  await setConnectionLimit(run.api, vhost, 0);
  await disconnect(run, vhost, () => true);
}

/** Undoes `lockOut` and records how long it lasted. With `staysClosed`, the connection limit is left as it is. */
export async function restoreAccess(run: MigrationRun, { staysClosed = false } = {}): Promise<void> {
  const { api, record } = run;
  if (record.access === undefined) return;
  const { vhost, permissions, maxConnections, since } = record.access;
  if (!staysClosed) await setConnectionLimit(api, vhost, maxConnections);
  // A permission that exists now is newer than the saved one.
  const present = new Set((await listVhostPermissions(api, vhost)).map(({ user }) => user));
  await run.each(
    'restoring permissions',
    permissions.filter(({ user }) => !present.has(user)),
    (row) => grant(run, vhost, row),
  );
  await setShovelsPaused(run, vhost, false);
  const windowSeconds = (record.windowSeconds ?? 0) + Math.max(0, run.engine.clock.now() - since) / 1000;
  await run.save({ access: undefined, windowSeconds });
}

export async function grant(run: MigrationRun, vhost: string, permission: Permission): Promise<void> {
  const { user = '', configure = '', write = '', read = '' } = permission;
  if (await isFound(getUser(run.api, user))) await putPermission(run.api, vhost, user, { configure, write, read });
  else run.warn(`user ${user} no longer exists, so it gets no permissions in ${vhost}`);
}

/** Gives rabbitctl's user full permissions until `returnPermissions`: a user who takes over was locked out too. */
export async function borrowPermissions(run: MigrationRun, vhost: string): Promise<void> {
  const { api, user } = run;
  // The permissions of an external user are not in RabbitMQ's database.
  if (!(await isFound(getVhost(api, vhost))) || !(await isFound(getUser(api, user)))) return;
  const isOwn = (row: Permission) => row.user === user && row.vhost === vhost;
  const present = (await listVhostPermissions(api, vhost)).find(isOwn);
  if ([present?.configure, present?.write, present?.read].every((pattern) => pattern === '.*')) return;
  const { borrowed = [], access } = run.record;
  const before = present ?? access?.permissions.find(isOwn);
  if (!borrowed.some(isOwn)) await run.save({ borrowed: [...borrowed, { vhost, user, before }] });
  await putPermission(api, vhost, user, { configure: '.*', write: '.*', read: '.*' });
}

export async function returnPermissions(run: MigrationRun): Promise<void> {
  const { borrowed = [] } = run.record;
  await run.each('restoring permissions', borrowed, async ({ vhost, user, before }) => {
    if (before === undefined) await isFound(deletePermission(run.api, vhost, user));
    else if (await isFound(getVhost(run.api, vhost))) await grant(run, vhost, before);
  });
  if (borrowed.length > 0) await run.save({ borrowed: [] });
}

export const connectionLimit = async (api: ManagementApi, vhost: string): Promise<unknown> =>
  (await listVhostLimits(api)).find((entry) => entry.vhost === vhost)?.value?.['max-connections'];

/** Undefined removes the limit. */
export async function setConnectionLimit(api: ManagementApi, vhost: string, value: unknown): Promise<void> {
  if ((await connectionLimit(api, vhost)) === value) return;
  const limit = path`vhost-limits/${vhost}/max-connections`;
  await (value === undefined ? api.request('DELETE', limit) : api.request('PUT', limit, { body: { value } }));
}

/** Lists the dynamic shovels of others that enter the virtual host without a user. */
export async function shovelsWithoutUser(api: ManagementApi, vhost: string): Promise<readonly Parameter[]> {
  return (await listParameters(api))
    .filter((parameter) => parameter.component === 'shovel' && !isTemporary(parameter))
    .filter(({ value }) => uriKeys.flatMap((key) => asRecord(value)[key]).some((uri) => localVhostOf(uri) === vhost));
}

async function setShovelsPaused(run: MigrationRun, vhost: string, paused: boolean): Promise<void> {
  for (const { vhost: home = '', name = '', value: stored } of await shovelsWithoutUser(run.api, vhost)) {
    const before = asRecord(stored);
    const uris = Object.fromEntries(uriKeys.map((key) => [key, withPause(before[key], vhost, paused)]));
    if (uriKeys.every((key) => String(uris[key]) === String(before[key]))) continue;
    // The broker stores a shovel only for a user who may enter its virtual hosts.
    const ends = Object.values(uris)
      .flat()
      .flatMap((uri) => localVhostOf(uri) ?? []);
    for (const needed of new Set([home, ...ends])) await borrowPermissions(run, needed);
    await putParameter(run.api, { component: 'shovel', vhost: home, name, value: { ...before, ...uris } });
    run.engine.emit({ event: 'note', message: `shovel ${name} in ${home} is ${paused ? 'paused' : 'started again'}` });
  }
}
