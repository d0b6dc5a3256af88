import Table from 'cli-table3';
import { Float, type Term } from './erlang/term.ts';
import { type FormatOptions, type Formatter, type Heading, isJson, type RowFormatter } from './formatter.ts';
import { displayWidth, shorten } from './prose.ts';
import { type Layout, type Row, unknownCell } from './result.ts';
import { shortenMiddle, widthApart } from './shorten-apart.ts';
import * as table from './table.ts';
import { isNumber, keysAndValues, tableCell } from './table-cell.ts';
import { visible, visibleJson, visibleLines, visibleText } from './visible.ts';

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
  return [...drawTable(pairs.columns, [pairs.row], options)].join('');
}

function formatRows({ columns, view }: Heading, options: FormatOptions): RowFormatter {
  const rows: Row[] = [];
  return {
    row(row) {
      rows.push(row);
      return '';
    },
    end: () => (rows.length > 0 || options.silent ? '' : `${options.paint('(none)', 'faint')}\n`),
    rest: () => (rows.length === 0 ? [] : (view?.(rows, options) ?? drawTable(columns, rows, options))),
  };
}

interface TerminalColumn {
  title: string;
  readonly cells: readonly string[];
  readonly numeric: boolean;
  width: number;
  cut: typeof shorten;
  /** By the width of a cell's text. */
  readonly margins: Margins[];
}

/** The spaces around the text of a cell. */
type Margins = readonly [before: string, after: string];

const gap = '  ';

const rowsPerPart = 500;

/** Measures all rows at once, and draws each part only when it is read. The result can be read more than once. */
export function drawTable(names: readonly string[], rows: readonly Row[], options: Layout): Iterable<string> {
  const hasHeader = options.tableHeaders && !options.silent;
  const columns = names.map((name, index) => column(name, index, rows, hasHeader));
  shrinkToFit(columns, options.width, hasHeader);
  return {
    *[Symbol.iterator]() {
      const paintTitle = (title: string) => options.paint(title, 'title');
      let part = hasHeader ? drawLine(columns, ({ title }) => title, paintTitle) : '';
      for (let row = 0; row < rows.length; row++) {
        part += drawLine(columns, ({ cells }) => cells[row] ?? '');
        if ((row + 1) % rowsPerPart !== 0) continue;
        yield part;
        part = '';
      }
      yield part;
    },
  };
}

function column(name: string, index: number, rows: readonly Row[], hasHeader: boolean): TerminalColumn {
  const values = rows.map((row) => row[index] ?? '');
  const numeric =
    values.some(isNumber) &&
    values.every((value) => isNumber(value) || value === unknownCell || tableCell(value) === '');
  const show = numeric ? numberStyle(name) : tableCell;
  const cells = values.map((value) => visible(show(value)));
  const title = visible(name);
  const width = Math.max(widestOf(cells), hasHeader ? displayWidth(title) : 0);
  return { title, cells, numeric, width, cut: shorten, margins: [] };
}

const widestOf = (texts: readonly string[]): number =>
  texts.reduce((widest, text) => Math.max(widest, displayWidth(text)), 0);

const minWidth = 9;

/**
 * Shrinks titles, then other text, and names last, until the table fits. Numbers stay whole, and different texts stay
 * different. If the table cannot fit that way, nothing is cut.
 */
function shrinkToFit(columns: readonly TerminalColumn[], width: number, hasHeader: boolean): void {
  let excess = columns.reduce((sum, column) => sum + column.width + gap.length, -gap.length) - width;
  if (excess <= 0) return;
  const titles = hasHeader ? columns.map(({ title }) => title) : [];
  const cutTitle = (title: string, room: number) => shortenTitle(title, room, titles);
  const names = nameColumns(columns);
  const limits = columns.map((column) => {
    const { title, cells, numeric } = column;
    const [whole, isName] = [widestOf(cells), names.includes(column)];
    const forMiddle = isName ? widthApart(cells, shortenMiddle) : Number.POSITIVE_INFINITY;
    const forCells = numeric ? whole : Math.min(whole, Math.max(minWidth, Math.min(forMiddle, widthApart(cells))));
    const forTitle = Math.max(minWidth, ...titles.map((other) => widthApart([title, other], cutTitle)));
    return { column, whole, isName, forMiddle, least: Math.min(column.width, Math.max(forCells, forTitle)) };
  });
  if (limits.reduce((spare, { column, least }) => spare + column.width - least, 0) < excess) return;
  const rank = ({ column, whole, isName }: (typeof limits)[number]) => (column.width > whole ? 0 : isName ? 2 : 1);
  for (; excess > 0; excess--) {
    const next = limits
      .filter(({ column, least }) => column.width > least)
      .reduce((one, other) => ((rank(one) - rank(other) || other.column.width - one.column.width) <= 0 ? one : other));
    next.column.width--;
  }
  for (const { column, forMiddle } of limits) {
    column.title = cutTitle(column.title, column.width);
    // Names that differ only in their middle, as those of pods do, lose their ends instead.
    if (column.width >= forMiddle) column.cut = shortenMiddle;
  }
}

/** The columns that say which object a row is about. */
function nameColumns(columns: readonly TerminalColumn[]): readonly TerminalColumn[] {
  const texts = columns.filter(({ numeric }) => !numeric);
  const named = texts.filter(({ title }) => /(^|[_ @])(name|host)$|^(queue|stream)$/i.test(title));
  return named.length > 0 ? named : texts.slice(0, 1);
}

/** Beside `messages`, `messages_ready` becomes `…ready`. */
function shortenTitle(title: string, width: number, titles: readonly string[]): string {
  const [, first, rest] = /^([^_]+)_(.+)$/.exec(title) ?? [];
  if (displayWidth(title) <= width || first === undefined) return shorten(title, width);
  const others = titles.filter((other) => other !== title);
  const sharesStart = others.some((other) => other.split('_')[0] === first);
  const hasOwnEnd = !others.some((other) => other.endsWith(`_${rest}`));
  return sharesStart && hasOwnEnd ? shorten(`…${rest}`, width) : shortenMiddle(title, width);
}

function drawLine(
  columns: readonly TerminalColumn[],
  text: (column: TerminalColumn) => string,
  paint = (cell: string) => cell,
): string {
  let line = '';
  for (const column of columns) {
    const cell = column.cut(text(column), column.width);
    const [before, after] = marginsOf(column, displayWidth(cell));
    line += `${before}${paint(cell)}${after}`;
  }
  return `${line.trimEnd()}\n`;
}

/**
 * cli-table3 is slow for each cell and quadratic in the number of rows, and it miscounts Thai and Hebrew combining marks.
 * So it lays out one placeholder for each width of text in a column, and all cells of that width share the result.
 */
function marginsOf({ width, numeric, margins }: TerminalColumn, textWidth: number): Margins {
  const known = margins[textWidth];
  if (known !== undefined) return known;
  const sample = new Table({ ...borderless, colWidths: [width + gap.length], colAligns: [numeric ? 'right' : 'left'] });
  sample.push(['x'.repeat(textWidth)]);
  const [before = '', after = ''] = sample.toString().split(/x+/);
  margins[textWidth] = [before, after];
  return [before, after];
}

const borderless: Table.TableConstructorOptions = {
  chars: {
    top: '',
    'top-left': '',
    'top-mid': '',
    'top-right': '',
    left: '',
    middle: '',
    right: '',
    bottom: '',
    'bottom-left': '',
    'bottom-mid': '',
    'bottom-right': '',
  },
  style: { head: [], border: [], 'padding-left': 0, 'padding-right': gap.length },
};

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
