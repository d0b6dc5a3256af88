import { displayWidth } from './display-width.js';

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
  const at = line.search(commandStart);
  if (at === -1) return line.split(' ');
  const words = line.slice(0, at).split(' ');
  return [...words.slice(0, -1), `${words.at(-1)}${line.slice(at)}`];
}

/** The lines of src/advice.ts, and other text that messages offer for copying. */
const commandStart =
  /\brabbitctl (?!is |has |does |can|could |needs )|\b[Oo]n (the machine of \S+|[\w.-]+): |(?<=^|: )(rabbitmq\S+|sudo|ssh\S*|chmod|systemctl|USER) /;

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
