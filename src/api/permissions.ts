import { type ManagementApi, path } from './management-api.js';
import { expectList } from './shapes.js';

/** A user's permissions in a virtual host: regular expressions for queue and exchange names. */
export interface Permission {
  readonly user?: string;
  readonly vhost?: string;
  readonly configure?: string;
  readonly write?: string;
  readonly read?: string;
}

/** Needs the tag administrator, like all calls in this file. Throws NotFound. */
export async function listVhostPermissions(api: ManagementApi, vhost: string): Promise<readonly Permission[]> {
  return expectList(api, await api.request('GET', path`vhosts/${vhost}/permissions`));
}

/** Lists a user's permissions in all virtual hosts. Throws NotFound. */
export async function listUserPermissions(api: ManagementApi, user: string): Promise<readonly Permission[]> {
  return expectList(api, await api.request('GET', path`users/${user}/permissions`));
}

/** Throws DataError when there is no such virtual host or user, or an expression is bad. */
export async function putPermission(
  api: ManagementApi,
  vhost: string,
  user: string,
  rights: { readonly configure: string; readonly write: string; readonly read: string },
): Promise<void> {
  await api.request('PUT', path`permissions/${vhost}/${user}`, { body: rights });
}

/** Throws NotFound if there is no such permission. */
export async function deletePermission(api: ManagementApi, vhost: string, user: string): Promise<void> {
  await api.request('DELETE', path`permissions/${vhost}/${user}`);
}
