import type { Result } from '../format/result.js';
import { mapBatches } from '../items.js';

/** Wraps streamed rows to call `onRows` before the first one is printed. */
export function notifyOnRows(result: Result, onRows: () => void): Result {
  if (result.kind !== 'rows' || !(Symbol.asyncIterator in result.rows)) return result;
  const rows = mapBatches(result.rows, (batch) => {
    if (batch.length > 0) onRows();
    return batch;
  });
  return { ...result, rows };
}
