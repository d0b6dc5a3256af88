import { createReadStream, readFileSync, statSync } from 'node:fs';
import { ConfigError, DataError } from '../errors.ts';
import { homeDirectory } from '../system/account.ts';
import { isWindows } from '../system/platform.ts';
import type { TextSource } from '../text/text-input.ts';
import { maxTextBytes, readBytes } from '../text/text-lines.ts';

/** Reads a file or pipe that a setting names. Throws `node:fs` errors, or DataError if it is too large. */
export async function readFileOrPipe(file: string, source: TextSource): Promise<Buffer> {
  // Read a regular file synchronously: the thread pool costs more than the read. A pipe may block.
  const stats = statSync(file);
  return stats.isFile() && stats.size <= maxTextBytes ? readFileSync(file) : readBytes(createReadStream(file), source);
}

/** Converts a failure to read or decode an input that a setting names. `hint` is added to the decoder's hint. */
export function unreadable({ name }: TextSource, cause: unknown, hint?: string): ConfigError {
  const refusal = cause instanceof DataError ? cause : undefined;
  const hints = [refusal?.hint, hint].filter((line) => line !== undefined);
  return new ConfigError(refusal?.message ?? `${name} cannot be read: ${describeErrno(cause)}`, {
    ...(hints.length > 0 && { hint: hints.join('\n') }),
    cause,
  });
}

/** Avoids the error's message: for a child process, it contains the whole command line. */
export function describeErrno(cause: unknown): string {
  const code = String((cause as NodeJS.ErrnoException).code);
  const words: Readonly<Record<string, string>> = {
    ENOENT: 'no such file',
    EACCES: 'permission denied',
    EISDIR: 'it is a directory',
  };
  return words[code] ?? code;
}

/** Expands a leading `~` like a shell. */
export const expandHome = (path: string, windows = isWindows): string =>
  path === '~' || path.startsWith('~/') || (windows && path.startsWith('~\\'))
    ? `${homeDirectory()}${path.slice(1)}`
    : path;
