import { readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { commandToType } from '../../advice.js';
import { DataError } from '../../errors.js';
import { fileError, writingFile } from '../../file-error.js';
import { makePrivateDirectory } from '../../make-folder.js';
import { definitionsFile, manifestFile, unfinishedManifest } from './manifest.js';

/**
 * Creates the directory with owner-only access and resolves to whether it is new. Throws DataError if it is not empty,
 * FileError if it cannot be created.
 */
export async function makeBackupDirectory(directory: string): Promise<boolean> {
  await assertEmptyDirectory(directory);
  return writingFile(directory, async () => makePrivateDirectory(directory));
}

/** Throws DataError if the directory is not empty, so that backups never mix. Throws FileError if it is not a directory. */
export async function assertEmptyDirectory(directory: string): Promise<void> {
  const entries = await readdir(directory).catch((cause: NodeJS.ErrnoException) => {
    if (cause.code === 'ENOENT') return [];
    throw fileError(cause, directory, 'write');
  });
  if (entries.length === 0) return;
  throw new DataError(`${directory} is not empty`, { hint: notEmptyHint(directory, entries) });
}

/**
 * Returns the hint for a non-empty directory. A backup interrupted by a kill or a full disk is useless and blocks the
 * next one.
 */
function notEmptyHint(directory: string, entries: readonly string[]): string {
  if (entries.includes(unfinishedManifest))
    return `It contains an unfinished --cold backup. To continue: ${commandToType('backup', ['resume'])}`;
  const isInterrupted = !entries.includes(manifestFile) && entries.every((name) => backupEntryPattern.test(name));
  return isInterrupted
    ? `It contains an unfinished backup. Run rm -r ${directory}, then repeat the command.`
    : 'Specify a new directory: each backup needs its own.';
}

/** Removes the files of a failed backup, and the directory if the backup created it. Then rethrows the error. */
export async function removeFailedBackup(directory: string, isNew: boolean, error: unknown): Promise<never> {
  try {
    if (isNew) await rm(directory, { recursive: true, force: true });
    else for (const name of await readdir(directory)) await removeBackupEntry(directory, name);
  } catch {
    // The next attempt reports the leftover files and how to remove them.
  }
  throw error;
}

const removeBackupEntry = async (directory: string, name: string): Promise<void> => {
  if (backupEntryPattern.test(name)) await rm(join(directory, name), { recursive: true, force: true });
};

const backupEntryPattern = new RegExp(
  `^(${[definitionsFile, manifestFile].join('|').replaceAll('.', '\\.')}|nodes)(\\.unfinished|\\.part)?$`,
);
