import { DataError, NotFound } from '../errors.ts';
import { type ManagementApi, path } from './management-api.ts';
import { isFound, mapNotFound, noSuchUser, noSuchVhost } from './refusals.ts';
import { expectList } from './shapes.ts';
import { getUser } from './users.ts';
import { getVhost } from './vhosts.ts';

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

export async function listAllPermissions(api: ManagementApi): Promise<readonly Permission[]> {
  return expectList(api, await api.request('GET', path`permissions`));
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

/** Regular expressions for the routing keys that a user may publish and bind with on a topic exchange. */
export interface TopicPermission {
  readonly user?: string;
  readonly vhost?: string;
  readonly exchange?: string;
  readonly write?: string;
  readonly read?: string;
}

/** Needs the tag administrator, like all calls in this file. Throws NotFound. */
export async function listVhostTopicPermissions(
  api: ManagementApi,
  vhost: string,
): Promise<readonly TopicPermission[]> {
  return expectList(api, await api.request('GET', path`vhosts/${vhost}/topic-permissions`));
}

export async function listAllTopicPermissions(api: ManagementApi): Promise<readonly TopicPermission[]> {
  return expectList(api, await api.request('GET', path`topic-permissions`));
}

/** Lists a user's topic permissions in all virtual hosts. Throws NotFound. */
export async function listUserTopicPermissions(api: ManagementApi, user: string): Promise<readonly TopicPermission[]> {
  return expectList(api, await api.request('GET', path`users/${user}/topic-permissions`));
}

/** Throws DataError when there is no such virtual host or user, or an expression is bad. */
export async function putTopicPermission(
  api: ManagementApi,
  vhost: string,
  user: string,
  rights: { readonly exchange: string; readonly write: string; readonly read: string },
): Promise<void> {
  await api.request('PUT', path`topic-permissions/${vhost}/${user}`, { body: rights });
}

/** Deletes the topic permissions on one exchange or on all. Throws NotFound if there are none. */
export async function deleteTopicPermissions(
  api: ManagementApi,
  vhost: string,
  user: string,
  exchange?: string,
): Promise<void> {
  const all = path`topic-permissions/${vhost}/${user}`;
  await api.request('DELETE', exchange === undefined ? all : path`topic-permissions/${vhost}/${user}/${exchange}`);
}

/** Throws rabbitmqctl's error if the permission's user (exit 67) or virtual host (exit 69) does not exist. */
export async function checkUserAndVhost(
  api: ManagementApi,
  { user, vhost }: { readonly user: string; readonly vhost: string },
): Promise<void> {
  await mapNotFound(getUser(api, user), noSuchUser(user));
  await mapNotFound(getVhost(api, vhost), noSuchVhost(vhost, 69));
}

/**
 * Translates a rejected permission into rabbitmqctl's error. HTTP does not say whether the user or the virtual host is
 * missing.
 */
export async function explainRejectedPermission(
  api: ManagementApi,
  put: Promise<void>,
  { user, vhost }: { readonly user: string; readonly vhost: string },
): Promise<void> {
  try {
    await put;
  } catch (error) {
    if (!(error instanceof DataError)) throw error;
    if (!(await isFound(getUser(api, user)))) throw noSuchUser(user)(error);
    if (error instanceof NotFound || error.message.includes('not_found')) throw noSuchVhost(vhost, 69)();
    throw new DataError(error.message, { exitCode: 69, cause: error });
  }
}
