import type { Result } from '../format/result.js';
import { mapped } from '../items.js';

/** Wraps streamed rows to call `begun` before the first one is printed. */
export function rowsBegun(result: Result, begun: () => void): Result {
  if (result.kind !== 'rows' || !(Symbol.asyncIterator in result.rows)) return result;
  const rows = mapped(result.rows, (some) => {
    if (some.length > 0) begun();
    return some;
  });
  return { ...result, rows };
}
