import { type ManagementApi, path } from './management-api.js';
import { expectList } from './shapes.js';

/** A node's login counters for one protocol and, if listed by source, for one address and user. */
export interface AuthAttempts {
  readonly remote_address?: string;
  readonly username?: string;
  readonly protocol?: string;
  readonly auth_attempts?: number;
  readonly auth_attempts_failed?: number;
  readonly auth_attempts_succeeded?: number;
}

/** Returns a node's login counters. Needs the tag monitoring. Throws NotFound before 3.8.10. */
export async function listAuthAttempts(
  api: ManagementApi,
  node: string,
  bySource: boolean,
): Promise<readonly AuthAttempts[]> {
  const target = bySource ? path`auth/attempts/${node}/source` : path`auth/attempts/${node}`;
  return expectList(api, await api.request('GET', target));
}

/** Resets the counters, including those by source. Throws NotFound before 3.8.10. */
export async function resetAuthAttempts(api: ManagementApi, node: string): Promise<void> {
  await api.request('DELETE', path`auth/attempts/${node}`);
}
