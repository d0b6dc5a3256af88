import { ConfigError } from '../errors.ts';
import { hideInBrokenToml } from '../text/hide-secrets.ts';

export type Table = Readonly<Record<string, unknown>>;

/** Parses TOML text. Only this function loads the parser. Throws ConfigError with line and column. */
export async function parseToml(text: string, file: string): Promise<Table> {
  const { parse, TomlError } = await import('smol-toml');
  try {
    return parse(text, { unsafeKeyBehaviour: 'throw' });
  } catch (cause) {
    if (!(cause instanceof TomlError)) throw cause;
    const reason = (cause.message.split('\n', 1)[0] ?? '').replace(/^Invalid TOML document: /, '');
    // The parser's error is not kept as the cause: it quotes lines, which may hold a password.
    throw syntaxError(text, { file, line: cause.line, column: cause.column }, reason);
  }
}

/** Writes a string, number, boolean or list. JSON leaves DEL and the C1 controls unescaped. */
export const tomlValue = (value: unknown): string =>
  Array.isArray(value)
    ? `[${value.map(tomlValue).join(', ')}]`
    : JSON.stringify(value).replace(/\p{Cc}/gu, (control) => `\\u00${control.charCodeAt(0).toString(16)}`);

export const tomlKey = (name: string): string => (/^[\w-]+$/.test(name) ? name : tomlValue(name));

/** True for a table, false for an array, a date and everything else that TOML has. */
export function isTable(value: unknown): value is Table {
  return typeof value === 'object' && value !== null && !Array.isArray(value) && !(value instanceof Date);
}

/**
 * Returns a function that finds a key's line number, which the parser does not report: `line(['clusters', 'prod',
 * 'api', 'url'])`. It falls back to the line of the nearest table. The text must be valid TOML, so a simple scan is
 * enough.
 */
export function lineFinder(text: string): (path: readonly string[]) => number {
  const lines = text.split('\n');
  const found = new Map<string, number>();
  const remember = (path: readonly string[], line: number): void => {
    for (let length = 1; length <= path.length; length++) {
      const key = JSON.stringify(path.slice(0, length));
      if (!found.has(key)) found.set(key, line);
    }
  };
  let table: string[] = [];
  lines.forEach((line, index) => {
    const header = /^\s*\[([^[].*?)\]\s*(#.*)?$/.exec(line)?.[1];
    if (header !== undefined) table = keyParts(header);
    const key = header === undefined ? keyBefore(line) : undefined;
    if (header !== undefined || key !== undefined) remember([...table, ...keyParts(key ?? '')], index + 1);
  });
  return (path) => {
    for (let length = path.length; length > 0; length--) {
      const line = found.get(JSON.stringify(path.slice(0, length)));
      if (line !== undefined) return length === path.length ? line : findInInlineTable(lines, line, path.at(-1) ?? '');
    }
    return 1;
  };
}

/** Finds a key in an inline table, which may span several lines. */
function findInInlineTable(lines: readonly string[], start: number, key: string): number {
  const pattern = new RegExp(`(^|[\\s,{."'])${RegExp.escape(key)}["']?\\s*[=.]`);
  for (let line = start; line <= lines.length; line++) {
    const text = lines[line - 1] ?? '';
    if (line > start && /^\s*\[/.test(text)) break;
    if (pattern.test(text)) return line;
  }
  return start;
}

const keyBefore = (line: string): string | undefined =>
  /^\s*((?:[\w-]+|"(?:[^"\\]|\\.)*"|'[^']*')(?:\s*\.\s*(?:[\w-]+|"(?:[^"\\]|\\.)*"|'[^']*'))*)\s*=/.exec(line)?.[1];

function keyParts(key: string): string[] {
  return [...key.matchAll(/"((?:[^"\\]|\\.)*)"|'([^']*)'|([\w-]+)/g)].map(
    ([, double, single, bare]) => double ?? single ?? bare ?? '',
  );
}

/** Lines and columns count from 1. */
export interface Place {
  readonly file: string;
  readonly line: number;
  readonly column: number;
}

/** Builds the error for a place in a config file. Its hint shows the line without secrets, and the likely fix. */
export function syntaxError(text: string, { file, line, column }: Place, reason: string): ConfigError {
  const content = text.split('\n')[line - 1] ?? '';
  const start = Math.max(0, column - 50);
  const shown = hideInBrokenToml(content)
    .slice(start, start + 70)
    .replaceAll('\t', ' ')
    .replace(/[\p{C}\p{Zl}\p{Zp}]/gu, '?');
  // The parser reads on after the `\U` of "C:\Users".
  const near = /"[a-z]:\\[^\\]/i.test(content.slice(0, column + 1))
    ? '\\'
    : content.slice(Math.max(0, column - 2), column + 5);
  const fix = commonMistakes.find(([pattern]) => pattern.test(near));
  const hint = [`${line} | ${shown}`, `${' '.repeat(String(line).length)} | ${'^'.padStart(column - start)}`];
  return new ConfigError(`${file}:${line}:${column}: ${reason}`, {
    hint: [...hint, ...(fix ? [fix[1]] : [])].join('\n'),
  });
}

const commonMistakes: readonly (readonly [RegExp, string])[] = [
  [/[‘’‚“”„]/, 'Replace the typographic quotes with straight ones (").'],
  [/[\u00a0\u2000-\u200b\u202f\u3000]/, 'Replace the no-break or invisible space with a plain one.'],
  [/^.?\\/, "Write a value that has a backslash in single quotes ('…')."],
  [/^[\s=](True|False|TRUE|FALSE)\b/, 'Write true and false in lower case.'],
];
