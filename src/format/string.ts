import { inspectTerm, stringOrInspect } from './elixir-text.js';
import type { Term } from './erlang/term.js';
import type { FormatOptions, Heading, RowFormatter } from './formatter.js';
import { proplist } from './table-cell.js';

/** Prints a string unchanged and a list with one item per line. */
export function formatValue(value: Term, options: FormatOptions): string {
  const items = Array.isArray(value) && value.length > 0 ? value : [value];
  return items.map((item: Term) => `${stringOrInspect(item, options)}\n`).join('');
}

/** Prints each row like Elixir's `inspect`, because a row has no string form. */
export function formatRows({ columns, streamed }: Heading, options: FormatOptions): RowFormatter {
  let empty = true;
  return {
    row(row) {
      empty = false;
      return `${inspectTerm(proplist(columns, row), options)}\n`;
    },
    end: () => (empty && !streamed ? '\n' : ''),
  };
}
