import { allGiven } from './given.ts';
import { type ManagementApi, type Path, path } from './management-api.ts';
import { expectList } from './shapes.ts';

/** Limit values by name: `max-connections`, `max-channels`, `max-queues` … */
export type LimitValues = Readonly<Record<string, unknown>>;

export interface LimitEntry {
  readonly user?: string;
  readonly vhost?: string;
  readonly value?: LimitValues | null;
}

/** Lists the limits of one user or all users. Needs the tag administrator. Throws NotFound. */
export async function listUserLimits(api: ManagementApi, user?: string): Promise<readonly LimitEntry[]> {
  return readLimits(api, user === undefined ? path`user-limits` : path`user-limits/${user}`);
}

/** Sets one limit and keeps the others. Throws DataError if the server rejects it. */
export async function putUserLimit(api: ManagementApi, user: string, limit: string, value: unknown): Promise<void> {
  await api.request('PUT', path`user-limits/${user}/${limit}`, { body: { value } });
}

/** Throws NotFound when there is no such user. */
export async function deleteUserLimit(api: ManagementApi, user: string, limit: string): Promise<void> {
  await api.request('DELETE', path`user-limits/${user}/${limit}`);
}

/** Lists the limits of one virtual host or of all. */
export async function listVhostLimits(api: ManagementApi, vhost?: string): Promise<readonly LimitEntry[]> {
  return readLimits(api, vhost === undefined ? path`vhost-limits` : path`vhost-limits/${vhost}`);
}

/** An entry without its value would pass for "no limits", and a run would restore that. */
const readLimits = async (api: ManagementApi, where: Path) =>
  allGiven('set of limits', expectList<LimitEntry>(api, await api.request('GET', where)));

/** Replaces all limits of a virtual host. Throws NotFound, or DataError if the server rejects them. */
export async function putVhostLimits(api: ManagementApi, vhost: string, limits: LimitValues): Promise<void> {
  const body = { component: 'vhost-limits', vhost, name: 'limits', value: limits };
  await api.request('PUT', path`parameters/vhost-limits/${vhost}/limits`, { body });
}

/** Throws NotFound when there are none. */
export async function deleteVhostLimits(api: ManagementApi, vhost: string): Promise<void> {
  await api.request('DELETE', path`parameters/vhost-limits/${vhost}/limits`);
}

export const connectionLimit = async (api: ManagementApi, vhost: string): Promise<unknown> =>
  (await listVhostLimits(api)).find((entry) => entry.vhost === vhost)?.value?.['max-connections'];

/** Undefined removes the limit. */
export async function setConnectionLimit(api: ManagementApi, vhost: string, value: unknown): Promise<void> {
  if ((await connectionLimit(api, vhost)) === value) return;
  const limit = path`vhost-limits/${vhost}/max-connections`;
  await (value === undefined ? api.request('DELETE', limit) : api.request('PUT', limit, { body: { value } }));
}
