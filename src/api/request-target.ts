import { DataError, NotOverHttp } from '../errors.js';
import type { Path, RequestOptions } from './management-api.js';

/** `?name=value&…`, or nothing. */
export function queryString(query: RequestOptions['query'] = {}): string {
  const pairs = Object.entries(query)
    .filter(([, value]) => value !== undefined)
    .map(([name, value]) => `${encodeURIComponent(name)}=${encodeURIComponent(String(value)).replaceAll('%2C', ',')}`);
  return pairs.length === 0 ? '' : `?${pairs.join('&')}`;
}

/**
 * Rejects `.`, `..` and empty names. Servers resolve the dots, even encoded, and drop empty segments, so even a GET
 * would address something else (`queues/` lists the queues of all virtual hosts).
 */
export function checkPath(path: Path): void {
  if (/(^|\/)\.\.?(\/|$)/.test(path)) throw new NotOverHttp('HTTP cannot address an object named "." or ".."');
  if (path.includes('//') || path.endsWith('/')) throw new DataError('a name must not be empty');
}
