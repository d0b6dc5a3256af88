import type { Row } from './result.js';
import { tableCell } from './table-cell.js';
import { Atom, Dictionary, isProperties, type Term, Tuple } from './term.js';

/** Converts a map or proplist to a single row. Returns undefined for other terms. */
export function keysAndValues(value: Term): { columns: string[]; row: Row } | undefined {
  const entries = entriesOf(value);
  if (entries === undefined || entries.length === 0) return undefined;
  return { columns: entries.map(([key]) => key), row: entries.map(([, item]) => item) };
}

/** Converts a row to a keyword list, as the node tools represent it. */
export const proplist = (columns: readonly string[], row: Row): Term =>
  row.map((value, index) => new Tuple(new Atom(columns[index] ?? String(index)), value));

function entriesOf(value: Term): (readonly [string, Term])[] | undefined {
  if (isProperties(value)) return Object.entries(value);
  if (!(value instanceof Dictionary)) return undefined;
  return value.entries
    .map(([key, item]) => [tableCell(key), item] as const)
    .toSorted(([one], [other]) => (one < other ? -1 : 1));
}
