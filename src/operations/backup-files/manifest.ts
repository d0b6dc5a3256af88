import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { open, readdir, readFile, rename, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { commandToType } from '../../advice.js';
import { asRecord } from '../../api/shapes.js';
import { JsonScanner } from '../../cluster/definitions/json-scanner.js';
import { DataError, FileError } from '../../errors.js';
import { readingFile, writingFile } from '../../file-error.js';
import { decodeText } from '../../text-input.js';

/** The contents of a backup directory: a stable interface, versioned by `version` (docs/backup.md). Holds no secrets. */
export interface Manifest {
  readonly format: 'rabbitctl-backup';
  readonly version: 1;
  /** The source of the backup: a config file entry or a node name. */
  readonly cluster: string;
  /** ISO 8601. */
  readonly created: string;
  /** True if the backup includes the Erlang cookie and private keys. */
  readonly withSecrets: boolean;
  readonly definitions: BackupFile;
  readonly nodes: readonly BackedUpNode[];
}

export interface BackupFile {
  /** Relative to the backup directory. */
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
  await writingFile(file, async () => {
    const target = await open(`${file}.part`, 'w', 0o600);
    try {
      await target.writeFile(`${JSON.stringify(manifest, null, 2)}\n`);
      await target.sync();
    } finally {
      await target.close();
    }
    await rename(`${file}.part`, file);
  });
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
  if (manifest.version !== 1)
    throw new DataError(`${file} has version ${manifest.version}, but this rabbitctl supports only version 1`);
  return manifest as unknown as Manifest;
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
