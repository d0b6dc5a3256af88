import { NotFound } from '../errors.js';
import { ApiRefused } from './errors.js';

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
