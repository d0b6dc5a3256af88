import type { Settings } from '../config/settings.js';
import { NotOverHttp } from '../errors.js';

/**
 * Handles columns that HTTP lacks: throws NotOverHttp to fall back to the node tool. With --api-only, warns that they
 * are incomplete instead.
 */
export function handleMissingColumns(
  columns: readonly string[],
  { settings, note }: { readonly settings: Settings; readonly note: (line: string) => void },
): void {
  if (columns.length === 0) return;
  const reason = `HTTP does not provide ${columns.join(', ')} as the node tool prints it`;
  if (!settings.apiOnly.value) throw new NotOverHttp(reason);
  note(`${reason}: values are empty or incomplete.`);
}
