import { painter } from '../format/colours.js';
import { displayWidth, isNarrow } from '../format/display-width.js';
import type { Line, Tone } from './layout.js';
import type { Size } from './screen-lines.js';

/** One screen cell. The second cell of a wide character is empty. */
interface Cell {
  readonly text: string;
  readonly tone: Tone;
}

/** Tracks the screen's contents so that only changes are sent. This suits slow connections and avoids flicker. */
export class Frame {
  #rows: readonly (readonly Cell[])[] = [];
  #size: Size = { columns: 0, rows: 0 };

  constructor(readonly colour: boolean) {}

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
