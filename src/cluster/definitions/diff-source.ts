import { existsSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import { readingFile } from '../../file-error.js';
import type { Cluster } from '../cluster.js';
import {
  type DefinitionsFile,
  fetchDefinitions,
  loadDefinitions,
  type ReadDefinitionsOptions,
  requireDefinitions,
} from './read-definitions.js';
import { type DefinitionsSource, fileSource } from './source.js';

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
): Promise<DefinitionsFile> {
  const { own, signal } = clusters;
  if (source === undefined)
    return {
      name: own.name,
      content: 'cluster',
      objects: await fetchDefinitions(own.api, own.name, { signal }, options),
    };
  if (isFile(source))
    return { ...requireDefinitions(await loadDefinitions(await openFile(source), options)), name: source };
  const cluster = await clusters.other(
    source.includes('@') ? { cluster: undefined, node: source } : { cluster: source, node: undefined },
  );
  try {
    return {
      name: source,
      content: 'cluster',
      objects: await fetchDefinitions(cluster.api, source, { signal }, options),
    };
  } finally {
    await cluster.close();
  }
}

const isFile = (source: string): boolean => existsSync(source) || /[/\\]|\.json(\.gz)?$/.test(source);

async function openFile(source: string): Promise<DefinitionsSource> {
  const isDirectory = await readingFile(source, async () => (await stat(source)).isDirectory());
  return fileSource(isDirectory ? join(source, 'definitions.json') : source);
}
