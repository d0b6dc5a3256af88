import { NotFound } from '../errors.js';
import { ApiRefused } from './errors.js';
import type { ManagementApi } from './management-api.js';
import { whoAmI } from './who-am-i.js';

/** Returns false if the request throws NotFound. Rethrows other errors. */
export async function isFound(request: Promise<unknown>): Promise<boolean> {
  try {
    await request;
    return true;
  } catch (error) {
    if (error instanceof NotFound) return false;
    throw error;
  }
}

/** Replaces NotFound with rabbitmqctl's error, which `explain` builds. */
export async function mapNotFound<T>(request: Promise<T>, explain: (cause: NotFound) => Error): Promise<T> {
  try {
    return await request;
  } catch (error) {
    throw error instanceof NotFound ? explain(error) : error;
  }
}

/**
 * Returns an empty list if the virtual host does not exist. RabbitMQ also answers 404 for a wrong path prefix or port,
 * so this verifies that the API is there and throws ApiUnavailable if not.
 */
export async function emptyIfNotFound<T>(api: ManagementApi, request: Promise<readonly T[]>): Promise<readonly T[]> {
  if (await isFound(request)) return request;
  await whoAmI(api);
  return [];
}

/** A version without the route answers 404, or 405 to writes, because it treats the path as a static file (seen on 3.8.9). */
export const isMissingRoute = (error: unknown): error is NotFound | ApiRefused =>
  error instanceof NotFound || (error instanceof ApiRefused && error.status === 405);

/** Throws the error from `explain` if this version lacks the route. */
export async function mapMissingRoute<T>(request: Promise<T>, explain: (cause: Error) => Error): Promise<T> {
  try {
    return await request;
  } catch (error) {
    throw isMissingRoute(error) ? explain(error) : error;
  }
}
