import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { asRecord } from '../../api/shapes.ts';
import type { Verdict } from '../../checks/preflight/verdict.ts';
import { CheckFailed, CliError, DataError } from '../../errors.ts';
import { readingFile } from '../../system/file-error.ts';
import { type BackedUpNode, type BackupFile, type ConfigurationFile, findDamagedFiles } from './backup-directory.ts';
import { type ReadOptions, readArchive } from './read-archive.ts';

// These functions verify that a backup is restorable, each by reading a whole file. They throw DataError with the file
// and the reason, or FileError if it cannot be read.

/** Verifies that the archive unpacks and contains these files as they were on the node. */
export async function verifyConfigurationArchive(archive: string, files: readonly ConfigurationFile[]): Promise<void> {
  const checksums = new Map<string, string | undefined>();
  await readArchive(archive, (path, sha256) => checksums.set(path, sha256), { hashes: true });
  const mismatched = files.filter(({ path, sha256 }) => {
    const inArchive = path.replace(/^\/+/, '');
    return !checksums.has(inArchive) || (checksums.get(inArchive) ?? sha256) !== sha256;
  });
  if (mismatched.length === 0) return;
  throw new DataError(`${archive} has missing or changed files: ${pathsOf(mismatched)}`);
}

/** What an archive of a node's data holds. */
export interface ArchivedData {
  /** Mnesia's file, Khepri's directory, or the member list, which is all that a RAM node stores. */
  readonly hasMetadata: boolean;
  /** The type of each replica, `quorum` or `stream`, by the name of its folder. */
  readonly replicas: ReadonlyMap<string, string>;
}

/** Verifies that the archive unpacks and contains node data. */
export async function verifyDataArchive(archive: string): Promise<ArchivedData> {
  const data = await readData(archive);
  if (!data.hasMetadata) throw new DataError(`${archive} contains no RabbitMQ data`);
  return data;
}

/** Reads the whole archive. Throws the signal's reason on abort. */
export async function readData(
  archive: string,
  signal?: AbortSignal,
  onProgress?: ReadOptions['onProgress'],
): Promise<ArchivedData> {
  let hasMetadata = false;
  const replicas = new Map<string, string>();
  const onFile = (path: string) => {
    // An older archive may hold the data that a repair has set aside.
    if (path.includes('/mnesia/rabbitctl-repair-')) return;
    const isCoordination = path.includes('/coordination/');
    hasMetadata ||= isCoordination || /\/(schema\.DAT|cluster_nodes\.config)$/.test(path);
    const [, quorum, stream] = /@[^/]+\/([^/]+)\/config$|([^/]+)\/\d+\.index$/.exec(path) ?? [];
    if (quorum !== undefined && !isCoordination) replicas.set(quorum, 'quorum');
    if (stream !== undefined) replicas.set(stream, 'stream');
  };
  await readArchive(archive, onFile, { signal, onProgress });
  return { hasMetadata, replicas };
}

/** Throws DataError unless the text holds cluster-wide definitions, which include virtual hosts and users. */
export function verifyDefinitionsText(text: string, name: string): void {
  let definitions: Readonly<Record<string, unknown>>;
  try {
    definitions = asRecord(JSON.parse(text));
  } catch (cause) {
    throw new DataError(`${name} is not JSON: ${(cause as Error).message}`, { cause });
  }
  if (!Array.isArray(definitions.vhosts) || !Array.isArray(definitions.users))
    throw new DataError(`${name} contains no cluster-wide definitions`);
}

/** Converts a DataError about a new copy into an error that names the node and the next step. */
export const rethrowAsDamagedCopy =
  (node: string) =>
  (error: unknown): never => {
    if (!(error instanceof DataError)) throw error;
    throw new CheckFailed(`the copy of ${node} was read back and is damaged: ${error.message}`, {
      node,
      cause: error,
      hint: 'It is not a valid backup. To copy it again, repeat the command or resume the run.',
    });
  };

const pathsOf = (files: readonly ConfigurationFile[]): string => files.map(({ path }) => path).join(', ');

/** The parts of a backup to restore. */
export interface BackupParts {
  readonly definitions?: BackupFile;
  readonly configuration?: readonly BackedUpNode[];
  readonly data?: readonly BackedUpNode[];
  /** Gets the contents of each intact archive of data. */
  readonly onData?: (data: ArchivedData) => void;
}

/** Reads all files of the parts. Returns a blocker for each file that has changed since the backup or is not restorable. */
export async function verifyBackupParts(directory: string, parts: BackupParts): Promise<readonly Verdict[]> {
  const blockers: Verdict[] = [];
  for (const { file, node, verify: prove } of filesToVerify(parts)) {
    const blocker = { level: 'blocker', ...(node !== undefined && { node }) } as const;
    const [changed] = await findDamagedFiles(directory, [file]);
    if (changed !== undefined) {
      blockers.push({ check: 'checksums', ...blocker, problem: changed });
      continue;
    }
    try {
      await prove(join(directory, file.path));
    } catch (error) {
      if (!(error instanceof CliError)) throw error;
      const problem = `${error.message}. It was already damaged when backed up`;
      blockers.push({ check: 'archives', ...blocker, problem, separator: ': ', advice: 'use another backup' });
    }
  }
  if (blockers.length > 0) return blockers;
  return [
    { check: 'checksums', level: 'ok', problem: 'all files match their checksums' },
    { check: 'archives', level: 'ok', problem: 'all files were read in full and can be restored' },
  ];
}

interface FileToVerify {
  readonly file: BackupFile;
  /** Undefined for a cluster-wide file. */
  readonly node: string | undefined;
  readonly verify: (path: string) => Promise<void>;
}

function filesToVerify({
  definitions,
  configuration = [],
  data = [],
  onData = () => {},
}: BackupParts): readonly FileToVerify[] {
  const verifyDefinitionsFile = async (path: string) =>
    verifyDefinitionsText(await readingFile(path, () => readFile(path, 'utf8')), path);
  return [
    ...(definitions === undefined ? [] : [{ file: definitions, node: undefined, verify: verifyDefinitionsFile }]),
    ...configuration.map(({ name, configuration: file, files }) => ({
      file,
      node: name,
      verify: (path: string) => verifyConfigurationArchive(path, files),
    })),
    ...data.flatMap(({ name, data: file }) =>
      file === undefined ? [] : [{ file, node: name, verify: (path: string) => verifyDataArchive(path).then(onData) }],
    ),
  ];
}
