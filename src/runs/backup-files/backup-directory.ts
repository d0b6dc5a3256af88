import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { readdir, readFile, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { asRecord } from '../../api/shapes.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import { JsonScanner } from '../../definitions/json-scanner.ts';
import { DataError, FileError } from '../../errors.ts';
import { fileError, readingFile, writingFile } from '../../system/file-error.ts';
import { makePrivateDirectory } from '../../system/make-folder.ts';
import { isWindows } from '../../system/platform.ts';
import { writeAtomically } from '../../system/write-atomically.ts';
import { commandHere, commandToType } from '../../text/advice.ts';
import { decodeText } from '../../text/text-input.ts';
import type { DataPlaces } from './data-places.ts';

/** The contents of a backup directory: a stable interface, versioned by `version` (docs/formats.md). Holds no secrets. */
export interface Manifest {
  readonly format: 'rabbitctl-backup';
  /** 2 if a node had moved a part of its data, which a reader of version 1 would restore to the wrong place. */
  readonly version: 1 | 2;
  /** The source of the backup: a config file entry or a node name. */
  readonly cluster: string;
  /** ISO 8601. */
  readonly created: string;
  /** True if the backup includes the Erlang cookie and private keys. */
  readonly withSecrets: boolean;
  readonly definitions: BackupFile;
  readonly nodes: readonly BackedUpNode[];
}

export const manifestVersion = (places: readonly Pick<DataPlaces, 'moved'>[]): Manifest['version'] =>
  places.some(({ moved }) => moved.length > 0) ? 2 : 1;

export interface BackupFile {
  /** Relative to the backup directory, with `/` on every system. */
  readonly path: string;
  readonly bytes: number;
  readonly sha256: string;
}

export interface BackedUpNode {
  readonly name: string;
  readonly rabbitmq: string;
  readonly erlang: string;
  /** A gzipped tar of `files`, each with its owner and mode. */
  readonly configuration: BackupFile;
  readonly files: readonly ConfigurationFile[];
  /** The node's private keys that the backup omits. */
  readonly leftOut: readonly string[];
  /** A gzipped tar of its data directory, taken while it was down. */
  readonly data?: BackupFile;
  /** How many of the node's replicas were found in `data`. */
  readonly replicas?: number;
  /** `data` includes the parts that were moved elsewhere. It is not stored: `readManifest` sets it. */
  readonly isWhole?: true;
  /** Only in an unfinished manifest: the folders of the node's replicas before its turn. */
  readonly replicaFolders?: readonly string[];
}

/** One file as it was on the node. */
export interface ConfigurationFile {
  readonly path: string;
  readonly sha256: string;
}

/** Until all archives are written, the manifest is stored as `unfinishedManifest`. */
export const manifestFile = 'manifest.json';
export const unfinishedManifest = 'manifest.unfinished.json';
export const definitionsFile = 'definitions.json';

export const nodeDirectory = (directory: string, node: string): string => join(directory, 'nodes', node);
export const dataFile = (directory: string, node: string): string =>
  join(nodeDirectory(directory, node), 'data.tar.gz');

/** Writes the manifest atomically, readable only by its owner. Throws FileError. */
export async function writeManifest(directory: string, manifest: Manifest, name = manifestFile): Promise<void> {
  const file = join(directory, name);
  await writingFile(file, async () => writeAtomically(file, `${JSON.stringify(manifest, null, 2)}\n`));
}

/** Throws DataError if the directory is not a finished backup or has a newer format, FileError if it cannot be read. */
export async function readManifest(directory: string, name = manifestFile): Promise<Manifest> {
  const file = join(directory, name);
  const entries = await readingFile(directory, () => readdir(directory));
  if (!entries.includes(name)) {
    throw new DataError(`${directory} is not a backup: it has no ${name}`, {
      hint: entries.includes(unfinishedManifest)
        ? `The backup is unfinished. To continue: ${commandToType('backup', ['resume'])}`
        : 'Specify the directory that was passed to rabbitctl backup.',
    });
  }
  const manifest = parseManifest(decodeText(await readingFile(file, () => readFile(file)), { name: file }), file);
  if (manifest.format !== 'rabbitctl-backup' || !Array.isArray(manifest.nodes))
    throw new DataError(`${file} is not a backup manifest`);
  if (manifest.version !== 1 && manifest.version !== 2)
    throw new DataError(`${file} has version ${manifest.version}, but this rabbitctl supports only versions 1 and 2`, {
      hint: 'Use the version of rabbitctl that wrote the backup, or a later one.',
    });
  return currentManifest(manifest as unknown as Manifest);
}

/** Earlier versions copied no moved data, counted no replicas, and wrote backslashes on Windows. No node's name has one. */
function currentManifest(manifest: Manifest): Manifest {
  for (const file of manifest.nodes.flatMap(({ configuration, data }) => [configuration, data]))
    if (file?.path?.includes('\\')) Object.assign(file, { path: file.path.replaceAll('\\', '/') });
  for (const node of manifest.nodes) if (node.replicas !== undefined) Object.assign(node, { isWhole: true });
  return manifest;
}

function parseManifest(text: string, file: string): Readonly<Record<string, unknown>> {
  // Unlike JSON.parse, the scanner names the line and column of every error.
  new JsonScanner(file, { member: () => false, value: () => {} }).write(text, true);
  return asRecord(JSON.parse(text));
}

/** Returns the current size and checksum of a backup file. Throws FileError if it cannot be read. */
export async function hashBackupFile(directory: string, path: string): Promise<BackupFile> {
  const hash = createHash('sha256');
  const file = join(directory, path);
  return readingFile(file, async () => {
    for await (const chunk of createReadStream(file)) hash.update(chunk);
    return { path, bytes: (await stat(file)).size, sha256: hash.digest('hex') };
  });
}

/** Returns a message for each file that differs from the manifest. No part of such a backup may be restored. */
export async function findDamagedFiles(directory: string, files: readonly BackupFile[]): Promise<readonly string[]> {
  const problems = await Promise.all(
    files.map(async ({ path, sha256 }) => {
      try {
        return (await hashBackupFile(directory, path)).sha256 === sha256
          ? []
          : [`${path} has changed since it was backed up`];
      } catch (error) {
        if (!(error instanceof FileError)) throw error;
        return [error.message];
      }
    }),
  );
  return problems.flat();
}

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
export function notEmptyHint(directory: string, entries: readonly string[], windows = isWindows): string {
  if (entries.includes(unfinishedManifest))
    return `It contains an unfinished --cold backup. To continue: ${commandToType('backup', ['resume'])}`;
  const isInterrupted = !entries.includes(manifestFile) && entries.every((name) => backupEntryPattern.test(name));
  // The shells of Windows share no command for this, and one that starts the other parses the name twice.
  const removal = windows ? 'Delete the directory' : `Run ${commandHere(['rm', '-r', directory])}`;
  return isInterrupted
    ? `It contains an unfinished backup. ${removal}, then repeat the command.`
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
  `^(${[definitionsFile, manifestFile].map(RegExp.escape).join('|')}|nodes)(\\.unfinished|(\\.\\w{8})?\\.part)?$`,
);

/** Whether the command line or the config file names one of these nodes. */
export const namesNodeOf = (cluster: Cluster, nodes: readonly BackedUpNode[]): boolean =>
  cluster.nodes.some(({ name }) => nodes.some((node) => node.name === name));
