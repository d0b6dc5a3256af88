import Table from 'cli-table3';
import { Float, type Term } from './erlang/term.js';
import { type FormatOptions, type Formatter, type Heading, isJson, type RowFormatter } from './formatter.js';
import { displayWidth, isNarrow, shorten } from './prose.js';
import type { Row } from './result.js';
import * as table from './table.js';
import { isNumber, keysAndValues, tableCell } from './table-cell.js';
import { visible, visibleJson, visibleLines, visibleText } from './visible.js';

/** Returns a more readable variant of the formatter for a terminal, with the same content. */
export function forPeople(name: string, plain: Formatter): Formatter {
  return name === 'table' ? { formatValue, formatRows } : forTerminal(name, plain);
}

/** Wraps a formatter so that its output is safe for a terminal. */
export function forTerminal(name: string, plain: Formatter): Formatter {
  // pretty_table already escapes its cells, and it styles its titles.
  if (name === 'pretty_table') return plain;
  const sanitize = isJson(name) ? visibleJson : visibleText;
  return {
    formatValue: (value, options) => sanitize(plain.formatValue(value, options)),
    formatRows(heading, options) {
      const rows = plain.formatRows(heading, options);
      return { row: (row) => sanitize(rows.row(row)), end: () => sanitize(rows.end()) };
    },
  };
}

function formatValue(value: Term, options: FormatOptions): string {
  const pairs = keysAndValues(value);
  if (pairs === undefined) return visibleLines(table.formatValue(value, options));
  return drawTable(pairs.columns, [pairs.row], options);
}

function formatRows({ columns }: Heading, options: FormatOptions): RowFormatter {
  const rows: Row[] = [];
  return {
    row(row) {
      rows.push(row);
      return '';
    },
    end() {
      if (rows.length > 0) return drawTable(columns, rows, options);
      return options.silent ? '' : `${options.paint('(none)', 'faint')}\n`;
    },
  };
}

interface TerminalColumn {
  readonly title: string;
  readonly cells: readonly string[];
  readonly numeric: boolean;
  width: number;
}

const gap = '  ';

function drawTable(names: readonly string[], rows: readonly Row[], options: FormatOptions): string {
  const hasHeader = options.tableHeaders && !options.silent;
  const columns = names.map((name, index) => column(name, index, rows, hasHeader));
  shrinkToFit(columns, options.width);
  const lines = rows.map((_, row) => drawLine(columns, ({ cells }) => cells[row] ?? ''));
  if (hasHeader)
    lines.unshift(
      drawLine(
        columns,
        ({ title }) => title,
        (title) => options.paint(title, 'title'),
      ),
    );
  return lines.map((text) => `${text}\n`).join('');
}

function column(name: string, index: number, rows: readonly Row[], hasHeader: boolean): TerminalColumn {
  const values = rows.map((row) => row[index] ?? '');
  const numeric = values.some(isNumber) && values.every((value) => isNumber(value) || tableCell(value) === '');
  const show = numeric ? numberStyle(name) : tableCell;
  const cells = values.map((value) => visible(show(value)));
  const title = visible(name);
  const width = [...cells, hasHeader ? title : ''].reduce((widest, text) => Math.max(widest, displayWidth(text)), 0);
  return { title, cells, numeric, width };
}

const minColumnWidth = 8;

/** Shrinks the widest text column until the table fits. Numbers are never truncated, so a numeric table may overflow. */
function shrinkToFit(columns: readonly TerminalColumn[], width: number): void {
  let excess = columns.reduce((sum, column) => sum + column.width + gap.length, -gap.length) - width;
  const texts = columns.filter(({ numeric }) => !numeric);
  while (excess > 0) {
    const widest = texts.reduce<TerminalColumn | undefined>(
      (one, other) => (one && one.width >= other.width ? one : other),
      undefined,
    );
    if (widest === undefined || widest.width <= minColumnWidth) return;
    widest.width--;
    excess--;
  }
}

/** cli-table3 needs quadratic time in the number of rows, so it draws each row as a table with fixed column widths. */
function drawLine(
  columns: readonly TerminalColumn[],
  text: (column: TerminalColumn) => string,
  paint = (cell: string) => cell,
): string {
  const cells = columns.map((column) => shorten(text(column), column.width));
  const row = new Table({
    ...borderless,
    colWidths: columns.map(({ width }, index) => width + gap.length + widthError(cells[index] ?? '')),
    colAligns: columns.map(({ numeric }) => (numeric ? 'right' : 'left')),
  });
  row.push(cells.map(paint));
  return row.toString().trimEnd();
}

const borderless: Table.TableConstructorOptions = {
  chars: {
    ...{ top: '', 'top-left': '', 'top-mid': '', 'top-right': '' },
    ...{ left: '', middle: '', right: '' },
    ...{ bottom: '', 'bottom-left': '', 'bottom-mid': '', 'bottom-right': '' },
  },
  style: { head: [], border: [], 'padding-left': 0, 'padding-right': gap.length },
};

/**
 * Returns by how many columns cli-table3 overestimates the width. It counts Thai and Hebrew combining marks and would
 * truncate such names.
 */
function widthError(text: string): number {
  if (isNarrow(text)) return 0;
  const probe = new Table(borderless);
  probe.push([text]);
  probe.toString();
  return (probe.options.colWidths[0] ?? 0) - gap.length - displayWidth(text);
}

/** Picks a number format by column name: sizes for bytes, plain digits for identifiers, else thousands separators. */
function numberStyle(name: string): (value: Term) => string {
  if (/(^|[_ ])bytes($|[_ ])/i.test(name)) return readableSize;
  return /(^|[_ ])(port|pid|id|at|timestamp)$/i.test(name) ? tableCell : groupThousands;
}

const groupThousands = (value: Term): string =>
  tableCell(value).replace(/^-?\d+/, (digits) => digits.replace(/\B(?=(\d{3})+$)/g, ','));

function readableSize(value: Term): string {
  if (!isNumber(value)) return tableCell(value);
  let size = Number(value instanceof Float ? value.value : value);
  if (Math.abs(size) < 1024) return `${size} B`;
  const units = ['KiB', 'MiB', 'GiB', 'TiB', 'PiB'];
  let unit = -1;
  // 1023.95 and more would round up to 1024.0 of the smaller unit.
  while (Math.abs(size) >= 1023.95 && unit < units.length - 1) {
    size /= 1024;
    unit++;
  }
  return `${size.toFixed(1)} ${units[unit]}`;
}
