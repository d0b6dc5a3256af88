import { LoginRefused } from '../api/errors.js';
import { NotOverHttp, Unavailable } from '../errors.js';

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
