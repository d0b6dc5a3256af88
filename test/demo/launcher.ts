import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { quoteWord } from '../../src/text/quote.ts';

/** Writes a program that runs `argv` and its own arguments with these variables. */
export function writeLauncher(file: string, env: Readonly<Record<string, string>>, argv: readonly string[]): void {
  const words = [...Object.entries(env).map(([name, value]) => `${name}=${value}`), ...argv];
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, `#!/bin/sh\nexec env ${words.map(quoteWord).join(' ')} "$@"\n`, { mode: 0o755 });
}
