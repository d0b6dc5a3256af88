import { readFileSync, statSync } from 'node:fs';
import { homedir } from 'node:os';

/** Reads a file or pipe that a setting names. Throws `node:fs` errors. */
export async function readFileOrPipe(file: string): Promise<string> {
  // Read a regular file synchronously: the thread pool costs more than the read. A pipe may block.
  if (statSync(file).isFile()) return readFileSync(file, 'utf8');
  return (await import('node:fs/promises')).readFile(file, 'utf8');
}

/** Expands a leading `~` like a shell. */
export const expandHome = (path: string): string =>
  path === '~' || path.startsWith('~/') ? `${homedir()}${path.slice(1)}` : path;
