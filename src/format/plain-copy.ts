import { partialLineBuffer } from './open-line.js';

/** Strips the escape sequences that node tools up to 3.12 write even into pipes. Use one per stream. */
export interface PipeFilter {
  /** Adds a chunk and returns the bytes that are ready to write. */
  take(chunk: Uint8Array): Uint8Array;
  /** Returns the remaining bytes at the end of the stream. */
  end(): Uint8Array;
}

/**
 * Strips bold and colour escapes and converts VT100 line drawing to Unicode. Only sequences closed on the same line
 * count as the tool's; other escapes may belong to a name and are kept.
 */
export function pipeFilter(): PipeFilter {
  const line = partialLineBuffer(/\x1b/);
  return {
    take: (chunk) => encode(stripEscapes(line.take(Buffer.from(chunk).toString('latin1')))),
    end: () => encode(stripEscapes(line.end())),
  };
}

const stripEscapes = (text: string): string =>
  text
    .replace(/\x1b\(0([j-x]+)\x1b\(B/g, (_, letters: string) =>
      letters.replace(/./g, (letter) => boxCharacters[letter] ?? letter),
    )
    // Bold, a colour or both, as the tools' ANSI module and its library of tables put them around a word.
    .replace(/(?:\x1b\[(?:1|3[1-7])m){1,2}([^\x1b\n]*)\x1b\[0m/g, '$1');

/** Latin-1 passes bytes through unchanged; only the inserted box characters need UTF-8. */
const encode = (text: string): Uint8Array =>
  Buffer.concat(
    text.split(/([\u2500-\u257f]+)/).map((part, index) => Buffer.from(part, index % 2 === 1 ? 'utf8' : 'latin1')),
  );

const boxCharacters: Readonly<Record<string, string>> = {
  j: '┘',
  k: '┐',
  l: '┌',
  m: '└',
  n: '┼',
  q: '─',
  t: '├',
  u: '┤',
  v: '┴',
  w: '┬',
  x: '│',
};
