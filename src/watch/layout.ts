import { displayWidth, shorten } from '../format/display-width.js';
import { visible } from '../format/visible.js';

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

export const rowLine = <Row>(columns: readonly ScreenColumn<Row>[], row: Row): Line =>
  columns.flatMap(({ width, align, show, tone }, at): readonly Segment[] => [
    ...separator(at),
    cell(show(row), width, tone?.(row) ?? 'plain', align ?? 'left'),
  ]);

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
