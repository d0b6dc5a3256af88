import { commandStartIn } from '../text/advice.ts';

/** `1 node`, `3 nodes`. */
export const counted = (count: number, noun: string): string => `${count} ${noun}${count === 1 ? '' : 's'}`;

let output: { readonly columns?: number } = {};

/** Names the stream whose width `paragraph` and `folded` follow. Only a terminal has `columns`. */
export function foldFor(stream: typeof output): void {
  output = stream;
}

export const textWidth = (inPipe: number): number => output.columns || inPipe;

/** Wraps text to the terminal's width, or to 100 columns in a pipe. */
export const paragraph = (text: string, indent = ''): string =>
  output.columns ? wrapped(unbreakableParts(text), output.columns, indent) : wrapped(text.split(' '), 100, indent);

/** Folds the lines that are wider than the terminal, and keeps their indentation. In a pipe, lines stay whole for grep. */
export function folded(text: string, { columns } = output): string {
  if (!columns) return text;
  return text.replace(/^( *)(.+)$/gm, (line, margin: string, rest: string) => {
    if (printedWidth(line) <= columns) return line;
    const [first, ...others] = unbreakableParts(rest);
    return wrapped([`${margin}${first}`, ...others], columns, `${margin}  `);
  });
}

/** Splits a line into words. An advised command stays whole: pasted with a line break, its first half would run alone. */
function unbreakableParts(line: string): readonly string[] {
  const at = commandStartIn(line);
  if (at === -1) return line.split(' ');
  const words = line.slice(0, at).split(' ');
  return [...words.slice(0, -1), `${words.at(-1)}${line.slice(at)}`];
}

/** Columns that a line takes on a terminal. Colours take none. */
export const printedWidth = (line: string): number => displayWidth(line.replace(/\x1b\[[\d;]*m/g, ''));

/** Wraps words to `width` where possible, and indents all lines except the first. */
export function wrapped(words: readonly string[], width: number, indent: string): string {
  const lines: string[] = [];
  for (const word of words) {
    const last = lines.at(-1);
    const longer = last === undefined ? word : `${last} ${word}`;
    if (last === undefined || printedWidth(longer) > width) lines.push(last === undefined ? word : `${indent}${word}`);
    else lines[lines.length - 1] = longer;
  }
  return lines.join('\n');
}

/** Columns that the text takes on a terminal: East Asian characters and emoji take two, combining marks none. */
export function displayWidth(text: string): number {
  if (isNarrow(text)) return text.length;
  let width = 0;
  for (const { segment } of graphemesOf(text)) width += graphemeWidth(segment);
  return width;
}

/** Fast path for common text in which each character takes one column: ASCII, dots, dashes and sparkline bars. */
export const isNarrow = (text: string): boolean => /^[\x20-\x7e\xb7\u2013\u2026\u2581-\u2588]*$/.test(text);

/** Counts user-perceived characters, each of which may have several code points. */
export function graphemeCount(text: string): number {
  if (/^[\x20-\x7e]*$/.test(text)) return text.length;
  return Array.from(graphemesOf(text)).length;
}

/** Truncates the text to `width` columns, with an ellipsis. */
export function shorten(text: string, width: number): string {
  if (displayWidth(text) <= width) return text;
  if (isNarrow(text)) return `${text.slice(0, Math.max(0, width - 1))}…`;
  let kept = '';
  let room = width - 1;
  for (const { segment } of graphemesOf(text)) {
    room -= graphemeWidth(segment);
    if (room < 0) break;
    kept += segment;
  }
  return `${kept}…`;
}

let segmenter: Intl.Segmenter | undefined;

/** Creates the segmenter lazily: loading its rules takes half as long as a whole command, and most text does not need it. */
function graphemesOf(text: string): Intl.Segments {
  segmenter ??= new Intl.Segmenter('en', { granularity: 'grapheme' });
  return segmenter.segment(text);
}

/**
 * The W and F ranges of Unicode's EastAsianWidth.txt, merged across unassigned gaps. JavaScript has no regex property
 * for them.
 */
const wide =
  /^[\u1100-\u115f\u231a\u231b\u2329\u232a\u2e80-\u303e\u3041-\u4dbf\u4e00-\ua4cf\ua960-\ua97c\uac00-\ud7a3\uf900-\ufaff\ufe10-\ufe19\ufe30-\ufe6b\uff01-\uff60\uffe0-\uffe6\u{16fe0}-\u{18cff}\u{1aff0}-\u{1b2fb}\u{1f200}-\u{1f265}\u{20000}-\u{3fffd}]/u;

function graphemeWidth(grapheme: string): number {
  if (wide.test(grapheme) || /^\p{Emoji_Presentation}|\ufe0f/u.test(grapheme)) return 2;
  return grapheme.match(/[^\p{Mn}\p{Me}\p{Cf}]/gu)?.length ?? 0;
}
