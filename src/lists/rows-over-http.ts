import { collectItems, type Items, mapBatches } from '../async/items.ts';
import type { Context } from '../cli/declaration/context.ts';
import type { Settings } from '../config/settings.ts';
import { PartlyOverHttp, UsageError } from '../errors.ts';
import { Atom, type Properties } from '../format/erlang/term.ts';
import { type Result, type Rows, value } from '../format/result.ts';
import { nearest } from '../text/nearest.ts';
import { hasFeature } from '../versions/capabilities.ts';
import type { HttpColumn, HttpColumns } from './columns/http-column.ts';

type HttpListContext = Pick<Context<unknown, unknown>, 'settings' | 'note' | 'outputFormat' | 'flags' | 'version'>;

/**
 * Builds a rabbitmqctl list from HTTP fields; `fetchItems` receives the field names. Throws NotOverHttp if HTTP lacks data for
 * a requested column, and UsageError for a column that the version does not have.
 */
export async function rowsOverHttp<Item>(
  { settings, note, outputFormat, flags, version }: HttpListContext,
  all: HttpColumns<Item>,
  requested: readonly string[],
  fetchItems: (fields: readonly string[]) => Promise<readonly Item[] | Items<Item>>,
  /** The command's default formatter. */
  defaultFormatter = 'table',
): Promise<Rows> {
  const names = [...new Set(requested)];
  const columns = pickColumns(all, names).map((column) => (flags.output === undefined ? column : asData(column)));
  const needsTypes = outputFormat !== 'text' || !['table', 'csv'].includes(flags.formatter ?? defaultFormatter);
  handleMissingColumns(
    names.filter(
      (_, index) => columns[index]?.fields === undefined || (needsTypes && columns[index].textOnly === true),
    ),
    { settings, note },
  );
  if (columns.some(({ since }) => since !== undefined)) {
    const { rabbitmq } = await version();
    refuseColumns(names.filter((_, index) => columns[index]?.since && !hasFeature(rabbitmq, columns[index].since)));
  }
  const answer = await fetchItems([...new Set(columns.flatMap(({ fields }) => fields ?? []))]);
  const row = (item: Item) => columns.map((column) => column.term(item));
  if (!columns.some(({ isExact }) => isExact !== undefined) && Symbol.asyncIterator in answer)
    return { kind: 'rows', columns: names, rows: mapBatches(answer, (batch) => batch.map(row)), streamed: true };
  const items = Symbol.asyncIterator in answer ? await collectItems(answer) : answer;
  handleMissingColumns(
    names.filter((_, index) => !items.every((item) => columns[index]?.isExact?.(item) ?? true)),
    { settings, note },
  );
  return { kind: 'rows', columns: names, rows: items.map(row), streamed: true };
}

/** --output does not copy the notation of the node tool, so HTTP suffices for a column that differs only in that. */
function asData<Item>(column: HttpColumn<Item>): HttpColumn<Item> {
  const { textOnly, sameData, isExact: _, ...data } = column;
  return textOnly || sameData ? data : column;
}

/** Returns the requested columns in order. Throws UsageError for an unknown one. */
export function pickColumns<Column>(
  all: Readonly<Record<string, Column>>,
  names: readonly string[],
): readonly Column[] {
  const unknown = names.filter((name) => !Object.hasOwn(all, name));
  const suggestion = unknown[0] === undefined ? undefined : nearest(unknown[0], Object.keys(all));
  refuseColumns(
    unknown,
    `${suggestion === undefined ? '' : `Did you mean ${suggestion}? `}Available columns: ${Object.keys(all).join(', ')}.`,
  );
  return names.flatMap((name) => all[name] ?? []);
}

/** Throws rabbitmqctl's UsageError if there are unknown columns. */
export function refuseColumns(unknown: readonly string[], hint = 'This version of RabbitMQ does not have them.'): void {
  if (unknown.length > 0) throw new UsageError(`Info key(s) ${unknown.join(',')} are not supported`, { hint });
}

/**
 * Converts maps to rows with sorted keys, as the node tools print them before Erlang 26. Since 26, key order varies per
 * VM and HTTP does not expose it. The node tools also misalign maps whose keys differ from the first map's. Throws
 * NotOverHttp if the node tool's text or stream would differ; with --api-only or without `toolWorks`, returns a
 * table of all keys instead.
 */
export async function mapsAsRows(
  maps: readonly Properties[],
  {
    outputFormat,
    flags,
    settings,
    version,
  }: Pick<Context<unknown, unknown>, 'outputFormat' | 'flags' | 'settings' | 'version'>,
  { toolWorks = true } = {},
): Promise<Result> {
  const columns = [...new Set(maps.flatMap((map) => Object.keys(map)))].toSorted();
  const sameKeys = maps.every((map) => Object.keys(map).length === columns.length);
  if (toolWorks && !settings.apiOnly.value) {
    if (outputFormat === 'json' && !sameKeys && flags.formatter === 'json_stream')
      throw new PartlyOverHttp(mixedKeysReason);
    if (outputFormat !== 'json' && !sameKeys) throw new PartlyOverHttp(mixedKeysReason);
    if (outputFormat !== 'json' && maps.length > 0) {
      if (!['table', undefined].includes(flags.formatter) || !mapsAreSorted((await version()).erlang))
        throw new PartlyOverHttp('HTTP does not report the column order');
    }
  }
  if (outputFormat === 'json' && !sameKeys && flags.formatter !== 'json_stream') return value(maps);
  const rows = maps.map((map) => columns.map((column) => map[column] ?? new Atom('')));
  return { kind: 'rows', columns, rows, streamed: true };
}

/** True if this Erlang version keeps map keys in term order. */
export const mapsAreSorted = (erlang: string): boolean => Number.parseInt(erlang, 10) < 26;

const mixedKeysReason = 'HTTP cannot reproduce how the node tool prints shovels or links of mixed kinds';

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
  if (!settings.apiOnly.value) throw new PartlyOverHttp(reason);
  note(`${reason}: values are empty or incomplete.`);
}

/** These formatters print nested lists, because rabbitmqctl receives some lists in groups, per queue or connection. */
const groupingFormatters: ReadonlySet<string> = new Set(['erlang', 'string', 'string_per_line', 'inspect']);

/** Throws NotOverHttp for a formatter that exposes rabbitmqctl's row grouping. With --api-only, all rows form one group. */
export function rejectGroupingFormatter(rows: string, formatter: string | undefined, settings: Settings): void {
  if (!settings.apiOnly.value && groupingFormatters.has(formatter ?? ''))
    throw new PartlyOverHttp(`HTTP does not report which ${rows} the node tool groups together`);
}
