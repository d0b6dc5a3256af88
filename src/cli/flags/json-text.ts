import { DataError } from '../../errors.js';

/**
 * JSON text from the command line. `parse` throws DataError with the node tool's exit code 69, pointing at the bad
 * character.
 */
export interface JsonText {
  readonly text: string;
  /** `read` turns the text into a value once it is known to be JSON; JSON.parse when not given. */
  parse(read?: (text: string) => unknown): unknown;
}

/** Keeps the text; nothing is parsed before `parse` is called. `name` is the argument's, for the message. */
export function jsonText(text: string, name: string): JsonText {
  return { text, parse: (read) => parseJson(text, name, read) };
}

function parseJson(text: string, name: string, read?: (text: string) => unknown): unknown {
  try {
    const value: unknown = JSON.parse(text);
    return read === undefined ? value : read(text);
  } catch (cause) {
    const at = faultPosition(text, cause);
    throw new DataError(`${name} is not valid JSON: ${describeFault(text, at)}`, {
      hint: pointAtFault(text, at),
      exitCode: 69,
      cause,
    });
  }
}

/** Most V8 messages include the position; the one for unexpected end of input does not. */
function faultPosition(text: string, cause: unknown): number {
  const position = /position (\d+)/.exec(String(cause))?.[1];
  if (position !== undefined) return Number(position);
  const quoted = /Unexpected token '(.+)', /su.exec(String(cause))?.[1];
  const found = quoted === undefined ? -1 : text.indexOf(quoted);
  return found === -1 ? text.length : found;
}

function describeFault(text: string, at: number): string {
  const character = text.codePointAt(at);
  if (character === undefined) return 'unexpected end of input';
  const place = [...text.slice(0, at)].length + 1;
  return `unexpected ${JSON.stringify(String.fromCodePoint(character))} at character ${place}`;
}

/** The text around the fault on one line, and a caret under it. */
function pointAtFault(text: string, at: number): string {
  const before = [...text.slice(0, at)].slice(-40);
  const after = [...text.slice(at)].slice(0, 30);
  const shown = [...before, ...after].map((character) => (character < ' ' ? ' ' : character));
  return `${shown.join('')}\n${' '.repeat(before.length)}^`;
}
