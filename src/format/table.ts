import { inspectTerm } from './elixir-text.ts';
import type { Term } from './erlang/term.ts';
import type { FormatOptions, Heading, RowFormatter } from './formatter.ts';
import { graphemeCount } from './prose.ts';
import { keysAndValues, tableCell } from './table-cell.ts';
import { visible } from './visible.ts';

/** Prints a map or proplist as a one-row table, a list with one item per line, and other values directly. */
export function formatValue(value: Term, options: FormatOptions): string {
  const pairs = keysAndValues(value);
  if (pairs !== undefined) return formatSingleRow(pairs.columns, pairs.row, options);
  if (Array.isArray(value) && value.length > 0) return value.map((item) => formatValue(item, options)).join('');
  if (Array.isArray(value)) return '\n';
  return `${typeof value === 'string' ? value : inspectTerm(value, options)}\n`;
}

/** Cells with tabs between them, neither aligned nor escaped, and the header before the first row. */
export function formatRows({ columns, streamed }: Heading, options: FormatOptions): RowFormatter {
  let header = options.silent || !options.tableHeaders ? '' : formatLine(columns);
  let empty = true;
  return {
    row(row) {
      const text = header + formatLine(row.map((value, index) => formatCell(value, columns[index] ?? '', options)));
      header = '';
      empty = false;
      return text;
    },
    end: () => (empty && !streamed ? '\n' : ''),
  };
}

function formatSingleRow(columns: readonly string[], row: readonly Term[], options: FormatOptions): string {
  const rows = formatRows({ columns, streamed: false }, options);
  return rows.row(row) + rows.end();
}

const formatLine = (cells: readonly string[]): string => `${cells.join('\t')}\n`;

function formatCell(value: Term, column: string, { padToHeader }: FormatOptions): string {
  // Any client chooses this text, and no node tool prints it unescaped.
  const text = column === 'connection_name' ? visible(tableCell(value)) : tableCell(value);
  return padToHeader ? text + ' '.repeat(Math.max(0, graphemeCount(column) - graphemeCount(text))) : text;
}
