import { collectItems } from '../../async/items.ts';
import { UsageError } from '../../errors.ts';
import { operandNumber, parseCondition } from '../../format/condition.ts';
import { Float, type Term } from '../../format/erlang/term.ts';
import { type Result, type Row, type Rows, unknownBlank, unknownCell } from '../../format/result.ts';
import { isNumber, tableCell } from '../../format/table-cell.ts';
import { nearest } from '../../text/nearest.ts';
import { parseDuration } from '../../text/quantities.ts';
import { type Flag, option, parsedOption, rabbitctlOnly, repeatedOption } from './input.ts';

export interface RowFilter {
  readonly column: string;
  readonly matches: (cell: Term) => boolean;
  /** The text that the cell must be, or the pattern that it must match. */
  readonly wanted?: string | RegExp;
}

export interface ListOptions {
  readonly sort?: string | undefined;
  /** A row must meet all of them. */
  readonly filter?: readonly RowFilter[] | undefined;
  readonly limit?: number | undefined;
  /** Columns that the rows have only for these options. */
  readonly hidden?: readonly string[] | undefined;
  /** The columns that the list could have, for the hint about an unknown one. */
  readonly selectable?: readonly string[];
}

/** Options of every command that returns rows. */
export const listFlags: Readonly<Record<'sort' | 'filter' | 'limit', Flag>> = {
  sort: rabbitctlOnly({ ...option('column to sort by, printed or not; -COLUMN for descending order'), dashed: true }),
  filter: repeatedOption(
    "only rows that match a condition such as 'messages>1000': = != > >= < <=, and ~ for a regular expression; = on a list means contains; an unknown value never matches",
    parseFilter,
  ),
  limit: rabbitctlOnly(parsedOption('maximum number of rows', parseLimit)),
};

/**
 * Filters, sorts and limits the rows, in that order. Throws UsageError for an unlisted column or a result that is not
 * rows, such as a node tool's output.
 */
export async function applyListOptions(result: Result, options: ListOptions): Promise<Result> {
  const used = usedListOptions(options);
  if (used.length === 0) return result;
  if (result.kind === 'passed') throw listOptionsError(used, undefined);
  if (result.kind !== 'rows')
    throw new UsageError(`${used.join(', ')}: this result is not a list of rows`, { hint: 'Omit the option.' });
  const rows = Symbol.asyncIterator in result.rows ? await collectItems(result.rows) : [...result.rows];
  // The node tool names no columns for an empty list, which leaves only the column of --all-vhosts.
  if (rows.length === 0 && result.columns.join() === 'vhost') return { ...result, rows };
  const kept = limitRows(sortRows(filterRows(rows, result, options), result, options), options);
  const isPrinted = (_: unknown, at: number) => !options.hidden?.includes(result.columns[at] ?? '');
  return { ...result, columns: result.columns.filter(isPrinted), rows: kept.map((row) => row.filter(isPrinted)) };
}

/** Throws UsageError if list options are given: they cannot be applied to a node tool's output. */
export function rejectListOptions(options: ListOptions, reason: string): void {
  const used = usedListOptions(options);
  if (used.length > 0) throw listOptionsError(used, reason);
}

const usedListOptions = (options: ListOptions): readonly string[] =>
  (['sort', 'filter', 'limit'] as const)
    .filter((name) => [options[name] ?? []].flat().length > 0)
    .map((name) => `--${name}`);

const listOptionsError = (used: readonly string[], reason: string | undefined): UsageError =>
  new UsageError(`${used.join(', ')} cannot be applied to the node tool's output`, {
    hint: `${reason === undefined ? '' : `Only the node tool can answer this: ${reason}.\n`}Omit the option, or select columns that HTTP provides.`,
  });

function filterRows(rows: readonly Row[], { columns }: Rows, { filter = [], selectable }: ListOptions): readonly Row[] {
  return filter.reduce((left, { column, matches }) => {
    const at = columnIndex(column, columns, '--filter', selectable);
    return left.filter((row) => row[at] !== unknownCell && row[at] !== unknownBlank && matches(row[at] ?? ''));
  }, rows);
}

function sortRows(rows: readonly Row[], { columns }: Rows, { sort, selectable }: ListOptions): readonly Row[] {
  if (sort === undefined) return rows;
  const descending = sort.startsWith('-');
  const at = columnIndex(descending ? sort.slice(1) : sort, columns, '--sort', selectable);
  return rows.toSorted((one, other) => compare(one[at] ?? '', other[at] ?? '', descending ? -1 : 1));
}

const limitRows = (rows: readonly Row[], { limit }: ListOptions): readonly Row[] => rows.slice(0, limit);

function columnIndex(
  column: string,
  columns: readonly string[],
  option: string,
  selectable: readonly string[] = [],
): number {
  // --output shows the columns `apply-to` and `Raft State` as `apply_to` and `raft_state`.
  const at = columns.findIndex((name) => name === column || name.replace(/[ -]/g, '_').toLowerCase() === column);
  if (at !== -1) return at;
  const all = [...new Set([...columns, ...selectable])];
  const suggestion = nearest(column, all);
  throw new UsageError(`${option}: this list has no column "${column}"`, {
    hint: `${suggestion === undefined ? '' : `Did you mean ${suggestion}? `}Its columns: ${all.join(', ')}.`,
  });
}

/** Orders numbers before text. Empty cells come last in either direction. */
function compare(one: Term, other: Term, direction: 1 | -1): number {
  const [left, right] = [cellText(one), cellText(other)];
  if (left === '' || right === '') return Number(left === '') - Number(right === '');
  if (isNumber(one) && isNumber(other)) return direction * (numberOf(one) - numberOf(other));
  if (isNumber(one) !== isNumber(other)) return direction * (isNumber(one) ? -1 : 1);
  return direction * order(left, right);
}

const cellText = (cell: Term): string => (cell === unknownCell ? '' : tableCell(cell));

const order = (left: string, right: string): number => Number(left > right) - Number(left < right);

const numberOf = (term: number | bigint | Float): number => Number(term instanceof Float ? term.value : term);

/** Parses `messages>1000` into a cell predicate. Throws UsageError. */
export function parseFilter(text: string): RowFilter {
  const { field: column, operator, operand, pattern, holds } = parseCondition(text, 'column', 'messages>1000');
  if (pattern !== undefined) return { column, matches: (cell) => pattern.test(tableCell(cell)), wanted: pattern };
  const matches = (cell: Term) => holds(difference(cell, operand, column, operator));
  return { column, matches, ...(operator.startsWith('=') && { wanted: operand }) };
}

/**
 * Compares a cell with the filter value. A list equals each of its items. Returns NaN for an empty cell with an ordering
 * operator, so it never matches.
 */
function difference(cell: Term, operand: string, column: string, operator: string): number {
  if (Array.isArray(cell) && /^[!=]/.test(operator) && cell.some((item) => tableCell(item) === operand)) return 0;
  if (isNumber(cell)) {
    const isTime = column.endsWith('_seconds');
    const wanted = (isTime ? parseDuration(operand, 'second') : undefined) ?? operandNumber(operand);
    if (Number.isNaN(wanted))
      throw new UsageError(`--filter: ${column} is numeric, but "${operand}" is not a number`, {
        hint: `Write a plain number, or ${isTime ? 'a duration such as 12h or 30d' : 'a size such as 1MB or 2GiB'}.`,
      });
    return numberOf(cell) - wanted;
  }
  const text = /^[!=]/.test(operator) ? tableCell(cell) : cellText(cell);
  return text === '' && !/^[!=]/.test(operator) ? Number.NaN : order(text, operand);
}

/** The value of --limit. Throws UsageError. */
export function parseLimit(word: string): number {
  if (!/^\d+$/.test(word)) throw new UsageError(`--limit takes a number of rows, not "${word}"`);
  return Number(word);
}
