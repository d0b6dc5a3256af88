import type { Settings } from '../config/settings.js';
import { NotOverHttp } from '../errors.js';

/** These formatters print nested lists, because rabbitmqctl receives some lists in groups, per queue or connection. */
const groupingFormatters: ReadonlySet<string> = new Set(['erlang', 'string', 'string_per_line', 'inspect']);

/** Throws NotOverHttp for a formatter that exposes rabbitmqctl's row grouping. With --api-only, all rows form one group. */
export function rejectGroupingFormatter(rows: string, formatter: string | undefined, settings: Settings): void {
  if (!settings.apiOnly.value && groupingFormatters.has(formatter ?? ''))
    throw new NotOverHttp(`HTTP does not report which ${rows} the node tool groups together`);
}
