import { painter } from '../format/colours.ts';
import { displayWidth, isNarrow, shorten } from '../format/prose.ts';
import { shortenApart } from '../format/shorten-apart.ts';
import { visible } from '../format/visible.ts';
import type { Size } from './screen-lines.ts';

export type Tone = 'plain' | 'faint' | 'good' | 'warn' | 'bad' | 'title' | 'chosen';

/** A piece of a line, all of it in one tone. */
export interface Segment {
  readonly text: string;
  readonly tone: Tone;
}

export type Line = readonly Segment[];

/** Creates a segment and escapes control characters in untrusted text. */
export const segment = (text: string, tone: Tone = 'plain'): Segment => ({ text: visible(text), tone });

/** Truncates or pads the text to exactly `width` columns. */
export function cell(text: string, width: number, tone: Tone = 'plain', align: 'left' | 'right' = 'left'): Segment {
  if (width <= 0) return { text: '', tone };
  const kept = shorten(visible(text), width);
  const blank = ' '.repeat(Math.max(0, width - displayWidth(kept)));
  return { text: align === 'right' ? blank + kept : kept + blank, tone };
}

const widthOf = (line: Line): number => line.reduce((sum, { text }) => sum + displayWidth(text), 0);

/** Truncates a line to the screen width. */
export function clipLine(line: Line, columns: number): Line {
  let room = columns;
  return line.flatMap(({ text, tone }) => {
    if (room <= 0) return [];
    const kept = shorten(text, room);
    room -= displayWidth(kept);
    return [{ text: kept, tone }];
  });
}

/** Aligns two parts to the ends of a line. If they do not fit, drops the right part and then truncates the left. */
export function justifyLine(left: Line, right: Line, columns: number): Line {
  const gap = columns - widthOf(left) - widthOf(right);
  return gap < 2 ? clipLine(left, columns) : [...left, { text: ' '.repeat(gap), tone: 'plain' }, ...right];
}

/** A column of a table of the screen. */
export interface ScreenColumn<Row> {
  readonly title: string;
  readonly width: number;
  readonly align?: 'right';
  /** On a narrow screen, columns of lower rank are dropped first. The first column always stays. */
  readonly rank: number;
  readonly show: (row: Row) => string;
  readonly tone?: (row: Row) => Tone;
}

/** Returns the columns that fit. The first one takes the remaining width, up to `most`. */
export function fitColumns<Row>(
  columns: readonly ScreenColumn<Row>[],
  width: number,
  { least, most }: { readonly least: number; readonly most: number },
): readonly ScreenColumn<Row>[] {
  const [first, ...others] = columns;
  if (first === undefined) return [];
  const kept = new Set(others);
  const usedWidth = () => [...kept].reduce((sum, column) => sum + column.width + columnGap.length, 0);
  for (const column of others.toSorted((a, b) => a.rank - b.rank)) {
    if (width - usedWidth() >= least) break;
    kept.delete(column);
  }
  const room = Math.max(1, Math.min(most, width - usedWidth()));
  return [{ ...first, width: room }, ...others.filter((column) => kept.has(column))];
}

export const titleLine = <Row>(columns: readonly ScreenColumn<Row>[], focused: boolean): Line =>
  columns.flatMap(({ title, width, align }, at): readonly Segment[] => [
    ...separator(at),
    cell(title, width, focused && at === 0 ? 'chosen' : 'title', align ?? 'left'),
  ]);

/** Returns one line for each row. Different names stay different in a column that is too narrow for them. */
export function rowLines<Row>(columns: readonly ScreenColumn<Row>[], rows: readonly Row[]): readonly Line[] {
  const cells = columns.map(({ width, align, show, tone }) => {
    const textOf = (row: Row) => visible(show(row));
    const shortened = shortenApart(align === 'right' ? [] : rows.map(textOf), width);
    return (row: Row) => cell(shortened(textOf(row)), width, tone?.(row), align);
  });
  return rows.map((row) => cells.flatMap((cellOf, at) => [...separator(at), cellOf(row)]));
}

const separator = (at: number): readonly Segment[] => (at === 0 ? [] : [{ text: columnGap, tone: 'plain' }]);

const columnGap = '  ';

const barGlyphs = ['▁', '▂', '▃', '▄', '▅', '▆', '▇', '█'];

/**
 * Draws the latest values as bars in exactly `width` columns, newest on the right. The scale runs from zero to `top` or
 * the largest value. Unknown values are blank.
 */
export function sparkline(values: readonly (number | null)[], width: number, top?: number): string {
  if (width <= 0) return '';
  const shown = values.slice(-width);
  const highest = top ?? shown.reduce<number>((most, value) => Math.max(most, value ?? 0), 0);
  const bars = shown.map((value) => {
    if (value === null) return ' ';
    const step = highest <= 0 ? 0 : Math.ceil((value / highest) * barGlyphs.length) - 1;
    return barGlyphs[Math.min(barGlyphs.length - 1, Math.max(0, step))];
  });
  return bars.join('').padStart(width);
}

/** One screen cell. The second cell of a wide character is empty. */
interface Cell {
  readonly text: string;
  readonly tone: Tone;
}

/** Tracks the screen's contents so that only changes are sent. This suits slow connections and avoids flicker. */
export class Frame {
  #rows: readonly (readonly Cell[])[] = [];
  #size: Size = { columns: 0, rows: 0 };

  readonly colour: boolean;

  constructor(colour: boolean) {
    this.colour = colour;
  }

  /** Returns the escapes and text that turn the last frame into this one. Redraws everything after a resize. */
  update(lines: readonly Line[], size: Size): string {
    const resized = size.columns !== this.#size.columns || size.rows !== this.#size.rows;
    const before = resized ? [] : this.#rows;
    this.#rows = lines.map((line) => cellsOf(line, size.columns));
    this.#size = size;
    const changes = this.#rows.map((row, at) => this.#change(before[at] ?? [], row, at, size.columns));
    return (resized ? '\x1b[0m\x1b[2J' : '') + changes.join('');
  }

  /** Forces a full redraw of the next frame. */
  forget(): void {
    this.#size = { columns: 0, rows: 0 };
  }

  #change(before: readonly Cell[], after: readonly Cell[], row: number, columns: number): string {
    const differs = (at: number) => !isSame(before[at], after[at]);
    const length = Math.min(columns, Math.max(before.length, after.length));
    let from = 0;
    while (from < length && !differs(from)) from++;
    if (from === length) return '';
    let to = length;
    while (to > from && !differs(to - 1)) to--;
    // The second half of a wide character is drawn with its first.
    while (from > 0 && after[from]?.text === '') from--;
    const moveCursor = `\x1b[${row + 1};${from + 1}H`;
    const text = this.#painted(after.slice(from, Math.min(to, after.length)));
    return moveCursor + text + (to > after.length ? '\x1b[K' : '');
  }

  /** Paints neighbouring cells of one tone together. */
  #painted(cells: readonly Cell[]): string {
    const runs: { text: string; tone: Tone }[] = [];
    for (const cell of cells) {
      const last = runs.at(-1);
      if (last?.tone === cell.tone) last.text += cell.text;
      else runs.push({ ...cell });
    }
    return runs.map(({ text, tone }) => painter(this.colour || colourless.includes(tone))(text, tone)).join('');
  }
}

/** Bold and reverse video stay when colours are off: they show the titles and the selection. */
const colourless: readonly Tone[] = ['title', 'chosen'];

const isSame = (one: Cell | undefined, other: Cell | undefined): boolean =>
  one?.text === other?.text &&
  (one?.tone === other?.tone || (one?.text === ' ' && hasNoBackground(one) && hasNoBackground(other)));

/** A blank looks alike in every tone that has no background. */
const hasNoBackground = (cell: Cell | undefined): boolean => cell?.tone !== 'chosen';

function cellsOf(line: Line, columns: number): readonly Cell[] {
  const cells: Cell[] = [];
  for (const { text, tone } of line) {
    if (isNarrow(text)) {
      for (const character of text) if (cells.length < columns) cells.push({ text: character, tone });
      continue;
    }
    for (const { segment } of graphemes.segment(text)) {
      const width = displayWidth(segment);
      if (width === 0 || cells.length + width > columns) continue;
      cells.push({ text: segment, tone });
      if (width === 2) cells.push({ text: '', tone });
    }
  }
  while (cells.at(-1)?.text === ' ' && hasNoBackground(cells.at(-1))) cells.pop();
  return cells;
}

const graphemes = new Intl.Segmenter('en', { granularity: 'grapheme' });
