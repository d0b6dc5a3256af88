import Table from 'cli-table3';
import { printErlang } from './erlang/print.ts';
import type { Term } from './erlang/term.ts';
import type { FormatOptions, Heading, RowFormatter } from './formatter.ts';
import type { Row } from './result.ts';
import { keysAndValues, tableCell } from './table-cell.ts';
import { visible, visibleLines } from './visible.ts';

/** A map or proplist as a table of one row, anything else in a box of its own. */
export function formatValue(value: Term, options: FormatOptions): string {
  const pairs = keysAndValues(value);
  if (pairs !== undefined) return drawTable(pairs.columns, [pairs.row.map(formatCell)], options);
  const text = typeof value === 'string' ? value : printErlang(value, { otp: options.otp });
  return drawTable(['Output'], [[visibleLines(text)]], options);
}

/** Draws Unicode borders around every cell, like rabbitmqctl. Buffers all rows to compute the widths. */
export function formatRows({ columns, streamed }: Heading, options: FormatOptions): RowFormatter {
  const cells: string[][] = [];
  return {
    row(row: Row) {
      cells.push(row.map(formatCell));
      return '';
    },
    end() {
      if (cells.length > 0) return drawTable(columns, cells, options);
      return streamed ? '' : formatValue([], options);
    },
  };
}

const formatCell = (value: Term): string => visible(tableCell(value));

/** cli-table3 needs quadratic time in the number of rows, so the table is drawn in pieces with shared column widths. */
const rowsPerPiece = 250;

function drawTable(columns: readonly string[], cells: readonly string[][], { paint }: FormatOptions): string {
  const head = columns.map((column) => paint(visible(column), 'title'));
  const pieces: TablePiece[] = [];
  for (let start = 0; start < cells.length; start += rowsPerPiece) {
    const rows = cells.slice(start, start + rowsPerPiece);
    pieces.push({ rows, head: start === 0 ? head : [], last: start + rowsPerPiece >= cells.length });
  }
  const widths = pieces.length === 1 ? [] : widestOf(pieces.map(widthsOf));
  return pieces.map((piece) => `${drawPiece(piece, widths)}\n`).join('');
}

interface TablePiece {
  readonly rows: readonly string[][];
  /** Empty except in the first piece. */
  readonly head: string[];
  readonly last: boolean;
}

const drawPiece = (piece: TablePiece, widths: number[]): string => tableOf(piece, widths).toString();

function widthsOf(piece: TablePiece): readonly (number | null)[] {
  const table = tableOf(piece, []);
  table.toString();
  return table.options.colWidths;
}

const widestOf = (all: readonly (readonly (number | null)[])[]): number[] =>
  (all[0] ?? []).map((_, column) => Math.max(...all.map((widths) => widths[column] ?? 0)));

function tableOf({ rows, head, last }: TablePiece, colWidths: number[]): Table.Table {
  const chars = { ...(head.length > 0 ? {} : ruleAbove), ...(last ? {} : noBottom) };
  // cli-table3 adds its own colours unless both styles are empty.
  const table = new Table({ head, chars, colWidths, style: { head: [], border: [] } });
  for (const row of rows) table.push(row);
  return table;
}

/** Separates pieces with the same rule as rows. */
const ruleAbove = { top: '─', 'top-mid': '┼', 'top-left': '├', 'top-right': '┤' };
const noBottom = { bottom: '', 'bottom-mid': '', 'bottom-left': '', 'bottom-right': '' };
