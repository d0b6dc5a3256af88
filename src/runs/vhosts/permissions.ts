// Removes, borrows and restores the permissions of a virtual host. The record of the run has each change before the broker.

import { allGiven, given } from '../../api/given.ts';
import { connectionLimit } from '../../api/limits.ts';
import { deletePermission, listVhostPermissions, type Permission, putPermission } from '../../api/permissions.ts';
import { isFound } from '../../api/refusals.ts';
import { getUser } from '../../api/users.ts';
import { getVhost } from '../../api/vhosts.ts';
import { permitsAll } from '../../queues/rules/entrance.ts';
import { hasFeature } from '../../versions/capabilities.ts';
import type { SavedAccess, VhostRun } from './vhost-run.ts';

/** Records the permissions and the connection limit, with those that an earlier attempt has removed. Returns the present ones. */
export async function saveAccess(run: VhostRun, vhost: string): Promise<readonly Permission[]> {
  const { api, record } = run;
  const present = allGiven('permission', await listVhostPermissions(api, vhost));
  const saved = record.access ?? {
    vhost,
    since: run.engine.clock.now(),
    permissions: [],
    maxConnections: await connectionLimit(api, vhost),
  };
  const removed = saved.permissions.filter(({ user }) => !present.some((row) => row.user === user));
  await run.save({ access: { ...saved, permissions: [...removed, ...present] } });
  return present;
}

export const removePermissions = (run: VhostRun, vhost: string, permissions: readonly Permission[]): Promise<void> =>
  run.each('removing permissions', permissions, ({ user = '' }) => isFound(deletePermission(run.api, vhost, user)));

export async function restorePermissions(run: VhostRun, { vhost, permissions }: SavedAccess): Promise<void> {
  // A permission that exists now is newer than the saved one.
  const present = new Set((await listVhostPermissions(run.api, vhost)).map(({ user }) => user));
  await run.each(
    'restoring permissions',
    permissions.filter(({ user }) => !present.has(user)),
    (row) => grant(run, vhost, row),
  );
}

export async function grant(run: VhostRun, vhost: string, permission: Permission): Promise<void> {
  const { user, configure, write, read } = given('permission', permission);
  if (await isFound(getUser(run.api, user))) await putPermission(run.api, vhost, user, { configure, write, read });
  else run.warn(`user ${user} no longer exists, so it gets no permissions in ${vhost}`);
}

/**
 * Gives rabbitctl's user full permissions until `returnPermissions`: a user who takes over was locked out too. With
 * `toEnter`, any present permission will do. Changing one can disconnect applications that share the login, unless
 * the virtual host `isClosed` until the permission returns.
 */
export async function borrowPermissions(
  run: VhostRun,
  vhost: string,
  { toEnter = false, isClosed = false } = {},
): Promise<void> {
  const { api, user } = run;
  // The permissions of an external user are not in RabbitMQ's database.
  if (!(await isFound(getVhost(api, vhost))) || !(await isFound(getUser(api, user)))) return;
  const isOwn = (row: Permission) => row.user === user && row.vhost === vhost;
  const present = allGiven('permission', await listVhostPermissions(api, vhost)).find(isOwn);
  if (toEnter ? present !== undefined : permitsAll(present)) return;
  const { borrowed = [], access } = run.record;
  const before = present ?? access?.permissions.find(isOwn);
  if (!isClosed && before && !permitsAll(before) && hasFeature(run.version, 'permission_changes_disconnect'))
    run.warn(
      `user ${user} gets full permissions in ${vhost} for this run. RabbitMQ ${run.version} closes the connections of that user there now, and again when its own permissions return`,
    );
  if (!borrowed.some(isOwn)) await run.save({ borrowed: [...borrowed, { vhost, user, before }] });
  await putPermission(api, vhost, user, { configure: '.*', write: '.*', read: '.*' });
}

/** With `keepsEntry`, a permission stays where the user had none, so that the run can still read the virtual host. */
export async function returnPermissions(run: VhostRun, { keepsEntry = false } = {}): Promise<void> {
  const { borrowed = [] } = run.record;
  const kept = borrowed.filter(({ before }) => keepsEntry && before === undefined);
  const due = borrowed.filter((loan) => !kept.includes(loan));
  await run.each('restoring permissions', due, async ({ vhost, user, before }) => {
    if (before === undefined) await isFound(deletePermission(run.api, vhost, user));
    else if (await isFound(getVhost(run.api, vhost))) await grant(run, vhost, before);
  });
  if (due.length > 0) await run.save({ borrowed: kept });
}
