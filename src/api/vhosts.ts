import { DataError, NotFound, NotPermitted, Unavailable } from '../errors.ts';
import { AccessRefused, ApiUnavailable, isConnectionLost, LoginRefused } from './errors.ts';
import { given } from './given.ts';
import { type ManagementApi, path } from './management-api.ts';
import { isFound, mapNotFound, noSuchVhost } from './refusals.ts';
import { columnList, expectList, expectObject } from './shapes.ts';

export interface Vhost {
  readonly name?: string;
  readonly description?: string;
  readonly tags?: readonly string[];
  readonly default_queue_type?: string;
  readonly tracing?: boolean;
  readonly metadata?: Readonly<Record<string, unknown>>;
  /** Node name to `running`, `stopped`, … */
  readonly cluster_state?: Readonly<Record<string, string>>;
  readonly protected_from_deletion?: boolean;
  readonly messages?: number;
  readonly messages_ready?: number;
  readonly messages_unacknowledged?: number;
  readonly [column: string]: unknown;
}

/** The PUT body for a virtual host. Since 3.9, PUT replaces everything, so omitted metadata is removed. */
export interface VhostDefinition {
  readonly description?: string;
  /** A comma-separated string or a list. */
  readonly tags?: string | readonly string[];
  readonly tracing?: boolean;
  readonly default_queue_type?: string;
  /** `default_queue_type` as spelled in 3.10.8 to 3.11.11. Servers ignore the spelling they do not know. */
  readonly defaultqueuetype?: string;
}

/** Lists the virtual hosts visible to the user. */
export async function listVhosts(api: ManagementApi, columns?: readonly string[]): Promise<readonly Vhost[]> {
  const query = { columns: columnList(columns), disable_stats: true };
  return expectList(api, await api.request('GET', path`vhosts`, { query }));
}

/** Throws NotFound. */
export async function getVhost(api: ManagementApi, name: string): Promise<Vhost> {
  return expectObject(api, await api.request('GET', path`vhosts/${name}`));
}

/** Like `given`. The broker stores a null that a client sent, and that means "none". Throws NotOverHttp. */
export function givenVhost(vhost: Vhost, { withType = false } = {}) {
  const none = { description: '', tags: [], default_queue_type: 'undefined' };
  const nulls = Object.entries(none).filter(([field]) => vhost.metadata?.[field] === null);
  const whole: Vhost = { ...Object.fromEntries(nulls), ...vhost };
  if (withType) given('default queue type of the virtual host', whole);
  return given('virtual host', whole);
}

/** Creates or updates a virtual host. The user that `api` logs in as gets full permissions on a new one. */
export async function putVhost(api: ManagementApi, name: string, definition: VhostDefinition = {}): Promise<void> {
  await api.request('PUT', path`vhosts/${name}`, { body: definition });
}

/** Available since 4.0.6. Throws NotFound. */
export async function protectVhost(api: ManagementApi, name: string, isProtected: boolean): Promise<void> {
  await api.request(isProtected ? 'POST' : 'DELETE', path`vhosts/${name}/deletion/protection`);
}

/** Starts a virtual host on one node. Throws NotFound, or DataError if it fails to start. */
export async function startVhost(api: ManagementApi, name: string, node: string): Promise<void> {
  await api.request('POST', path`vhosts/${name}/start/${node}`);
}

/** Deletes a virtual host and its contents. Throws NotFound, or ApiRefused (412) if it is protected from deletion. */
export async function deleteVhost(api: ManagementApi, name: string): Promise<void> {
  for (;;) {
    const startedAt = Date.now();
    try {
      await api.request('DELETE', path`vhosts/${name}`);
      return;
    } catch (error) {
      // The server stops deleting when it closes the connection, and resumes on the next request.
      if (!isConnectionLost(error) || Date.now() - startedAt < minSlowDeletionMs) throw error;
      if (!(await vhostExists(api, name, error))) return;
    }
  }
}

/** In ms. An earlier disconnect is not caused by a slow deletion. */
const minSlowDeletionMs = 1000;

/** Checks whether the virtual host exists. Throws the original `failure` if the API is unavailable. */
async function vhostExists(api: ManagementApi, name: string, failure: Error): Promise<boolean> {
  try {
    return await isFound(getVhost(api, name));
  } catch (error) {
    throw error instanceof Unavailable ? failure : error;
  }
}

/**
 * Throws rabbitmqctl's error if the virtual host does not exist. Only administrators may fetch one by name; for other
 * users, throws AccessRefused if it exists but their list of virtual hosts omits it.
 */
export async function checkVhost(api: ManagementApi, vhost: string): Promise<void> {
  try {
    await mapNotFound(getVhost(api, vhost), noSuchVhost(vhost));
  } catch (error) {
    if (!(error instanceof NotPermitted) || error instanceof LoginRefused) throw error;
    const visibleVhosts = await listVhosts(api, ['name']);
    if (!visibleVhosts.some(({ name }) => name === vhost)) await requireOpenVhost(api, vhost);
  }
}

/** Throws AccessRefused if the virtual host is closed to the user, and rabbitmqctl's error if it does not exist. */
export async function requireOpenVhost(api: ManagementApi, vhost: string): Promise<void> {
  await mapNotFound(api.request('GET', path`policies/${vhost}`, { query: { columns: 'name' } }), noSuchVhost(vhost));
}

/** Replaces NotFound with rabbitmqctl's error if the virtual host is missing, and otherwise with that of `explain`. */
export async function mapMissingObject<T>(
  api: ManagementApi,
  vhost: string,
  request: Promise<T>,
  explain: (cause: NotFound) => Error,
): Promise<T> {
  try {
    return await request;
  } catch (error) {
    // Up to 3.12, some requests for a missing virtual host get 401 or 500.
    const isUnclear = error instanceof AccessRefused || (error instanceof ApiUnavailable && error.status === 500);
    if (!(error instanceof NotFound) && !isUnclear) throw error;
    await requireOpenVhost(api, vhost).catch((cause) => {
      throw isUnclear && !(cause instanceof DataError) ? error : cause;
    });
    throw error instanceof NotFound ? explain(error) : error;
  }
}

/** Returns undefined if the virtual host has no default. Some versions then send the string "undefined". */
export function defaultQueueTypeOf(vhost: Vhost): string | undefined {
  const type = String(vhost.metadata?.default_queue_type ?? vhost.default_queue_type ?? '');
  return type === 'undefined' || type === '' ? undefined : type.replace(/^rabbit_(.*)_queue$/, '$1');
}
