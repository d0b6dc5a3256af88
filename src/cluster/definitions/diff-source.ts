import { existsSync } from 'node:fs';
import { readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { gunzip } from 'node:zlib';
import { DataError } from '../../errors.js';
import { readingFile } from '../../file-error.js';
import type { Cluster } from '../cluster.js';
import {
  type DefinedObjects,
  fetchDefinitions,
  type ReadDefinitionsOptions,
  readDefinitions,
} from './read-definitions.js';

/** One side of a comparison, named as on the command line. */
export interface DiffSource {
  readonly name: string;
  readonly objects: DefinedObjects;
}

export interface DiffClusters {
  /** The cluster selected with -C or -n. */
  readonly own: Cluster;
  readonly other: (target: {
    readonly cluster: string | undefined;
    readonly node: string | undefined;
  }) => Promise<Cluster>;
  readonly signal: AbortSignal;
}

/**
 * Loads definitions from a file (an existing path, or a name with a slash or ending in .json), a backup directory, a
 * node (`rabbit@mq1`) or a configured cluster. Undefined means the selected cluster. Throws FileError for an unreadable
 * file, DataError for invalid content, ConfigError for an unknown cluster, and request errors.
 */
export async function loadDiffSource(
  source: string | undefined,
  clusters: DiffClusters,
  options: ReadDefinitionsOptions,
): Promise<DiffSource> {
  const { own, signal } = clusters;
  if (source === undefined)
    return { name: own.name, objects: await fetchDefinitions(own.api, own.name, { signal }, options) };
  if (isFile(source)) return { name: source, objects: readDefinitions(await readSourceFile(source), source, options) };
  const cluster = await clusters.other(
    source.includes('@') ? { cluster: undefined, node: source } : { cluster: source, node: undefined },
  );
  try {
    return { name: source, objects: await fetchDefinitions(cluster.api, source, { signal }, options) };
  } finally {
    await cluster.close();
  }
}

const isFile = (source: string): boolean => existsSync(source) || /[/\\]|\.json(\.gz)?$/.test(source);

async function readSourceFile(source: string): Promise<string> {
  const isDirectory = await readingFile(source, async () => (await stat(source)).isDirectory());
  const file = isDirectory ? join(source, 'definitions.json') : source;
  const bytes = await readingFile(file, () => readFile(file));
  if (bytes[0] !== 0x1f || bytes[1] !== 0x8b) return bytes.toString();
  try {
    return (await promisify(gunzip)(bytes)).toString();
  } catch (cause) {
    throw new DataError(`${file} is not a valid gzip file: ${(cause as Error).message}`, { cause });
  }
}
