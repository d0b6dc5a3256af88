import { hasFeature } from '../cluster/capabilities.js';
import type { HttpColumns } from '../cluster/http-column.js';
import type { Rows } from '../format/result.js';
import { collectItems, type Items, mapBatches } from '../items.js';
import type { Context } from './context.js';
import { handleMissingColumns } from './http-lacks.js';
import { pickColumns, refuseColumns } from './pick-columns.js';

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
  const columns = pickColumns(all, names);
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
  if (!columns.some(({ isExact: told }) => told !== undefined) && Symbol.asyncIterator in answer)
    return { kind: 'rows', columns: names, rows: mapBatches(answer, (batch) => batch.map(row)), streamed: true };
  const items = Symbol.asyncIterator in answer ? await collectItems(answer) : answer;
  handleMissingColumns(
    names.filter((_, index) => !items.every((item) => columns[index]?.isExact?.(item) ?? true)),
    { settings, note },
  );
  return { kind: 'rows', columns: names, rows: items.map(row), streamed: true };
}
