import { type ManagementApi, path } from './management-api.js';
import { expectList } from './shapes.js';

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
