import { LoginRefused } from '../api/errors.ts';
import type { ManagementApi } from '../api/management-api.ts';
import { getCurrentUser } from '../api/users.ts';
import { DataError, NotFound, NotOverHttp, NotPermitted, Unavailable } from '../errors.ts';

/** True if fallback to the node tool is allowed: HTTP is unavailable, or the default guest login was refused. */
export const allowsFallback = (error: unknown): boolean =>
  error instanceof Unavailable || (error instanceof LoginRefused && !error.credentialsGiven);

/** True for HTTP 5xx, from a single node or after trying all nodes. */
export const isServerError = (error: unknown): error is Unavailable =>
  error instanceof Unavailable && 'why' in error && error.why === 'server';

/**
 * For requests that wait for a node: throws NotOverHttp if it dropped the connection, as during a restart, so the node
 * tool can take over. Rethrows other errors; an unreachable node causes a fallback anyway.
 */
export async function fallBackIfDisconnected<T>(answer: Promise<T>): Promise<T> {
  try {
    return await answer;
  } catch (error) {
    if (!(error instanceof Unavailable) || !error.reached || ('why' in error && error.why === 'tls')) throw error;
    throw new NotOverHttp(error.message, { cause: error });
  }
}

/**
 * Throws NotOverHttp if HTTP refuses an administrator something that rabbitmqctl, which checks no permissions, can do:
 * a queue or shovel in a virtual host without permissions, or another connection's exclusive queue. Other users get the
 * refusal: the node tool must not bypass it. `lent-rights.ts` also keeps it from deleting messages.
 */
export async function fallBackIfForbidden<T>(api: ManagementApi, request: Promise<T>): Promise<T> {
  try {
    return await request;
  } catch (error) {
    const isForbidden = error instanceof NotPermitted && !(error instanceof LoginRefused);
    const isInaccessible = error instanceof DataError && inaccessiblePattern.test(error.message);
    if ((!isForbidden && !isInaccessible) || !(await getCurrentUser(api)).tags.includes('administrator')) throw error;
    throw new NotOverHttp(error.message, { cause: error });
  }
}

const inaccessiblePattern = /cannot obtain exclusive access|may not connect to vhost/;

/** Awaits a plugin's API endpoint. Throws NotOverHttp if the plugin is disabled, because the node tool may still answer. */
export async function fallBackIfPluginDisabled<T>(plugin: string, request: Promise<T>): Promise<T> {
  try {
    return await request;
  } catch (error) {
    if (error instanceof NotFound) throw new NotOverHttp(`the plugin ${plugin} is disabled`, { cause: error });
    throw error;
  }
}
