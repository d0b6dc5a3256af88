import { cell, type Line, type Segment, type Tone } from './segments.js';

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
