// Keeps clients out of a virtual host and lets them in again. Removed permissions stop clients but not rabbitctl's
// shovels, which have no user. A connection limit of 0 refuses them too, so it is lifted before they connect.

import { setConnectionLimit } from '../../api/limits.ts';
import type { ManagementApi } from '../../api/management-api.ts';
import { listParameters, type Parameter, putParameter } from '../../api/parameters.ts';
import { asRecord } from '../../api/shapes.ts';
import { disconnect, hasNoUser } from '../vhosts/connections.ts';
import { localVhostOf, uriKeys, withPause } from '../vhosts/link-uris.ts';
import { borrowPermissions, removePermissions, restorePermissions, saveAccess } from '../vhosts/permissions.ts';
import type { MigrationRun } from './migration-run.ts';
import { isTemporary } from './plan/record.ts';

/** Saves the permissions and the connection limit, removes them, pauses other shovels and closes the connections. */
export async function lockOut(run: MigrationRun, vhost: string): Promise<void> {
  const { api, record } = run;
  const present = await saveAccess(run, vhost);
  await setShovelsPaused(run, vhost, true);
  await removePermissions(
    run,
    vhost,
    present.filter(({ user }) => user !== run.user),
  );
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
  const { vhost, maxConnections, since } = record.access;
  if (!staysClosed) await setConnectionLimit(api, vhost, maxConnections);
  await restorePermissions(run, record.access);
  await setShovelsPaused(run, vhost, false);
  const windowSeconds = (record.windowSeconds ?? 0) + Math.max(0, run.engine.clock.now() - since) / 1000;
  await run.save({ access: undefined, windowSeconds });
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
    for (const needed of new Set([home, ...ends])) await borrowPermissions(run, needed, { toEnter: true });
    await putParameter(run.api, { component: 'shovel', vhost: home, name, value: { ...before, ...uris } });
    run.engine.emit({ event: 'note', message: `shovel ${name} in ${home} is ${paused ? 'paused' : 'started again'}` });
  }
}
