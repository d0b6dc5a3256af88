import { readFileSync, statSync } from 'node:fs';
import { DataError } from '../../errors.ts';
import { fileError } from '../../system/file-error.ts';
import { decodeText } from '../../text/text-input.ts';

/** The local file of `--put`. */
export interface SettingsFile {
  /** May hold secrets. */
  readonly content: string;
  /** Changes with the file, and says nothing about its content. */
  readonly stamp: string;
}

/** Throws FileError, EncodingError, and DataError if the file no longer has the `planned` stamp. */
export function readSettingsFile(file: string, planned?: string): SettingsFile {
  try {
    const stats = statSync(file);
    if (!stats.isFile() || stats.size > mostBytes) {
      throw new DataError(`${file} is not a regular file of at most 1 MiB`, { hint: 'Specify a file of settings.' });
    }
    const stamp = `${stats.ino}-${stats.mtimeMs}`;
    if (planned !== undefined && stamp !== planned) {
      throw new DataError(`${file} has changed since the plan was made`, {
        hint: 'Start again with the new file. If a run is open, abort it first.',
      });
    }
    return { content: decodeText(readFileSync(file), { name: file }), stamp };
  } catch (error) {
    throw fileError(error, file, 'read');
  }
}

const mostBytes = 1024 * 1024;
