import { DataError } from '../errors.js';

/**
 * Throws DataError for a name with line breaks. The server strips them before deleting (rabbit_channel.erl
 * `strip_cr_lf`) and would delete a different object.
 */
export function checkDeletableName(kind: string, name: string): void {
  if (!hasLineBreak(name)) return;
  const stripped = JSON.stringify(name.replace(/[\r\n]/g, ''));
  throw new DataError(
    `HTTP cannot delete the ${kind} ${JSON.stringify(name)}: the server would read the name as ${stripped}`,
  );
}

export const hasLineBreak = (name: string): boolean => /[\r\n]/.test(name);
