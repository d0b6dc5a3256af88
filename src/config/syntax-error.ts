import { ConfigError } from '../errors.js';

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
  const shown = maskSecrets(content)
    .slice(start, start + 70)
    .replaceAll('\t', ' ')
    .replace(/[\p{C}\p{Zl}\p{Zp}]/gu, '?');
  const fix = commonMistakes.find(([pattern]) => pattern.test(content.slice(Math.max(0, column - 2), column + 5)));
  const hint = [`${line} | ${shown}`, `${' '.repeat(String(line).length)} | ${'^'.padStart(column - start)}`];
  return new ConfigError(`${file}:${line}:${column}: ${reason}`, {
    hint: [...hint, ...(fix ? [fix[1]] : [])].join('\n'),
  });
}

/** A broken line has no reliable end of a value, so everything after the start of a secret is masked. */
function maskSecrets(line: string): string {
  // A line without a key may continue a secret, or belong to a file that is not a config file at all.
  const isRecognised = /^\s*(\[[a-z]|[a-z_.]+\s*[=:]\s*[^=\s])/.test(line);
  const secret = /(pas|pw|secret|token|cookie|command|exec)([a-z_]{0,20}\s*[=:]\s?)?|(ur[li]|proxy)\s*[=:]\s?|:\/\//gi;
  const found = [...line.matchAll(secret)].find(([, word]) => word !== undefined || line.includes('@'));
  const visible = !isRecognised ? 0 : found ? found.index + found[0].length : line.length;
  return line.slice(0, visible).padEnd(line.length, '*');
}

const commonMistakes: readonly (readonly [RegExp, string])[] = [
  [/[‘’‚“”„]/, 'Replace the typographic quotes with straight ones (").'],
  [/[\u00a0\u2000-\u200b\u202f\u3000]/, 'Replace the no-break or invisible space with a plain one.'],
  [/^.?\\/, "Write a value that has a backslash in single quotes ('…')."],
  [/^[\s=](True|False|TRUE|FALSE)\b/, 'Write true and false in lower case.'],
];
