import { DataError } from '../errors.js';

/**
 * Throws DataError for a name with line breaks. The server strips them before deleting (rabbit_channel.erl
 * `strip_cr_lf`) and would delete a different object.
 */
export function checkExact(what: string, name: string): void {
  if (!hasLineBreak(name)) return;
  const other = JSON.stringify(name.replace(/[\r\n]/g, ''));
  throw new DataError(
    `HTTP cannot delete the ${what} ${JSON.stringify(name)}: the server would read the name as ${other}`,
  );
}

export const hasLineBreak = (name: string): boolean => /[\r\n]/.test(name);
