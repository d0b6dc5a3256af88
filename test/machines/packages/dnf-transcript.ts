import { readFileSync } from 'node:fs';
import type { Answer } from './answering-host.ts';

/** Reads recorded dnf output: a header with its origin, then lines that begin with `out`, `err` or `code`. */
export function transcript(name: string): Answer {
  const file = new URL(`../../fixtures/dnf/${name}.txt`, import.meta.url);
  const lines = readFileSync(file, 'utf8')
    .trimEnd()
    .split('\n')
    .map((line) => /^(\w+) ?(.*)$/.exec(line) ?? []);
  const textOf = (where: string) => lines.map(([, word, text]) => (word === where ? `${text}\n` : '')).join('');
  return { stdout: textOf('out'), stderr: textOf('err'), code: Number(textOf('code')) };
}
