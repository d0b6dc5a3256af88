import type { Settings } from '../config/settings.js';
import { NotOverHttp } from '../errors.js';
import { nothing, type Result } from '../format/result.js';
import type { Context } from './context.js';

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

/** These formatters print nested lists, because rabbitmqctl receives some lists in groups, per queue or connection. */
const groupingFormatters: ReadonlySet<string> = new Set(['erlang', 'string', 'string_per_line', 'inspect']);

/** Throws NotOverHttp for a formatter that exposes rabbitmqctl's row grouping. With --api-only, all rows form one group. */
export function rejectGroupingFormatter(rows: string, formatter: string | undefined, settings: Settings): void {
  if (!settings.apiOnly.value && groupingFormatters.has(formatter ?? ''))
    throw new NotOverHttp(`HTTP does not report which ${rows} the node tool groups together`);
}

/**
 * Handles an action whose outcome HTTP does not report: throws NotOverHttp with `reason` to fall back to the node tool.
 * With --api-only, performs the action and prints a note.
 */
export async function runWithUnknownOutcome(
  reason: string,
  { settings, note }: Pick<Context<unknown, unknown>, 'settings' | 'note'>,
  perform: () => Promise<void>,
): Promise<Result> {
  if (!settings.apiOnly.value) throw new NotOverHttp(reason);
  await perform();
  note(`The server has started the operation; ${reason}.`);
  return nothing;
}
