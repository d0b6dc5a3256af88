import { existsSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { ObjectKind } from '../api/definitions.ts';
import { BaseCommand, type Needs } from '../cli/base-command.ts';
import { httpTo } from '../cli/declaration/access.ts';
import { flag, option, optional, rabbitctlOnly, text } from '../cli/flags/input.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { runParameters } from '../cluster/stored-runs/lock-record.ts';
import { fetchSides, type Side } from '../definitions/compared-sides.ts';
import {
  type CompareOptions,
  compareUntilAborted,
  differencesJson,
  differencesText,
} from '../definitions/differences.ts';
import { permissionKinds } from '../definitions/document.ts';
import { jsonPieces, writePieces } from '../definitions/lazy-list.ts';
import { isMadeAtBoot, ownObjectsAmong } from '../definitions/own-objects.ts';
import { isCopy, placeForComparison } from '../definitions/placement.ts';
import {
  type DefinitionsFile,
  type DefinitionsSource,
  fileSource,
  loadDefinitions,
  type ReadDefinitionsOptions,
  refuseMisspelt,
  requireDefinitions,
  unknownNameWarnings,
} from '../definitions/read-definitions.ts';
import { concernsVhost, declares } from '../definitions/vhost-scope.ts';
import { DataError, UsageError } from '../errors.ts';
import type { Result } from '../format/result.ts';
import { readingFile } from '../system/file-error.ts';

const kinds: Readonly<Record<ObjectKind, true>> = {
  users: true,
  vhosts: true,
  permissions: true,
  topic_permissions: true,
  parameters: true,
  global_parameters: true,
  policies: true,
  exchanges: true,
  queues: true,
  bindings: true,
};

export default class DiffDefinitions extends BaseCommand<typeof DiffDefinitions> {
  static override readonly section = 'whole_cluster';
  static override summary = 'Compares definitions of files, clusters or nodes; exit code 0 if equal, 1 if different';
  static override needs: Needs = {
    via: 'cluster',
    tag: 'administrator',
    lines: ['for files: nothing', `for each cluster: ${httpTo('one node', 'administrator')}`],
  };
  static override takesRetry = true;
  static override onlyReads = true;
  static override guide = 'docs/definitions.md';
  static override args = {
    first: text('a file, a backup directory, a cluster from the config file, or a node'),
    second: optional(text('like FIRST; defaults to the cluster selected by -C or -n')),
  };
  static override flags = {
    vhost: rabbitctlOnly(option('compare only this virtual host: its settings, objects, permissions and users', 'p')),
    'with-permissions': rabbitctlOnly(
      flag(
        'with -p: compare its permissions and topic permissions even if a file has no such list, or is the export of another virtual host',
      ),
    ),
    'ignore-passwords': rabbitctlOnly(flag('ignore password hashes, which change each time a password is set')),
    ignore: rabbitctlOnly(option(`kinds to ignore, separated by commas: ${Object.keys(kinds).join(', ')}`)),
  };
  static override examples = [
    'rabbitctl diff-definitions backup.json prod',
    'rabbitctl diff-definitions blue green --ignore-passwords --ignore global_parameters',
    'rabbitctl -C prod diff-definitions backup.json -o json',
  ];

  override validate(): void {
    parseIgnoredKinds(this.flags.ignore);
  }

  async run(): Promise<Result> {
    return runDiff(this.context, parseIgnoredKinds(this.flags.ignore));
  }
}

function parseIgnoredKinds(words: string | undefined): ReadonlySet<ObjectKind> {
  const requested = words?.split(',').map((word) => word.trim()) ?? [];
  const unknownKind = requested.find((word) => !Object.hasOwn(kinds, word));
  if (unknownKind === undefined) return new Set(requested as ObjectKind[]);
  throw new UsageError(`--ignore: unknown kind ${unknownKind}`, {
    hint: `Valid kinds: ${Object.keys(kinds).join(', ')}.`,
  });
}

/** The input of the `diff-definitions` command. */
interface DiffInput {
  readonly args: { readonly first: string; readonly second: string | undefined };
  readonly flags: {
    readonly 'ignore-passwords': boolean;
    readonly 'with-permissions': boolean;
    readonly vhost: string | undefined;
  };
  readonly cluster: Cluster;
  readonly otherCluster: DiffClusters['other'];
  readonly signal: AbortSignal;
  readonly outputFormat: 'text' | 'json' | 'erlang';
  note(line: string): void;
}

/** Compares definitions, prints the differences and exits with 0 or 1. Ignores the broker's own objects and ours. */
function runDiff(input: DiffInput, ignore: ReadonlySet<ObjectKind>): Result {
  return {
    kind: 'passed',
    verbatim: true,
    start: async (sink) => {
      const { names, differences, exitCode } = await compare(input, ignore);
      const isJson = input.outputFormat === 'json';
      await writePieces(
        sink,
        isJson ? jsonPieces(differencesJson(names, differences)) : differencesText(names, differences),
      );
      return exitCode;
    },
    longReport: async () => {
      const { names, differences, exitCode } = await compare(input, ignore);
      return { members: differencesJson(names, differences), exitCode };
    },
  };
}

async function compare(input: DiffInput, ignore: ReadonlySet<ObjectKind>) {
  const { args, flags, cluster, signal, note } = input;
  const clusters: DiffClusters = { own: cluster, other: (name) => input.otherCluster(name), signal, note };
  const [first, second] = await loadSides([args.first, args.second], flags.vhost, clusters);
  const [one, other, vhost] = placeForComparison(first, second, flags.vhost);
  const wanted = permissionKinds.filter((kind) => vhost !== undefined && !ignore.has(kind));
  const undeclared = undeclaredPermissions(input, wanted, [first, second]);
  const isInScope = vhost === undefined ? () => true : concernsVhost(vhost, first, second);
  const [firstIsFile, secondIsFile] = [args.first, args.second].map((source) => source !== undefined && isFile(source));
  const onlyInCluster = firstIsFile === secondIsFile ? undefined : firstIsFile ? 'added' : 'removed';
  const users = [first, second].flatMap(({ objects }) => [...objects.ofKind('users')].map(({ record }) => record));
  const isOwn = ownObjectsAmong(users);
  const options: CompareOptions = {
    ignorePasswords: flags['ignore-passwords'],
    ignore: new Set([...ignore, ...undeclared]),
    skips: (difference) => {
      const { change, object } = difference;
      if (!isInScope(difference) || (change !== 'changed' && isOwn(object.kind, object.record))) return true;
      return change === onlyInCluster && isMadeAtBoot(object.kind, object.record);
    },
  };
  const differences = await compareUntilAborted(one, other, options, signal);
  return { names: [first.name, second.name] as const, differences, exitCode: differences.length === 0 ? 0 : 1 };
}

/** Returns those of the `wanted` kinds that a file leaves open. Throws DataError if they are required and a side cannot have any. */
function undeclaredPermissions(
  { flags, note }: DiffInput,
  wanted: readonly ObjectKind[],
  sides: readonly DefinitionsFile[],
): readonly ObjectKind[] {
  const single = sides.find((side) => side.content === 'vhost' && !declares(side, 'permissions'));
  const lack = single && `${single.name} is the export of one virtual host, and has no permissions`;
  if (flags['with-permissions']) {
    if (!lack || wanted.length === 0) return [];
    throw new DataError(lack, { hint: 'Omit --with-permissions, or export the virtual host again.' });
  }
  // An import into another name leaves them out too.
  const copy = sides.some(({ content }) => content !== 'vhost') && sides.find((side) => isCopy(side, flags.vhost));
  if (copy && !lack && wanted.length > 0) {
    note(
      `Permissions were skipped: ${copy.name} is not the export of this virtual host. To compare them anyway, add --with-permissions.`,
    );
    return wanted;
  }
  const open = wanted.filter((kind) => !sides.every((side) => declares(side, kind)));
  if (open.includes('permissions'))
    note(
      `Permissions were skipped: ${lack ?? 'a file has no such list. To compare them anyway, add --with-permissions'}.`,
    );
  return open;
}

interface DiffClusters {
  /** The cluster selected with -C or -n. */
  readonly own: Cluster;
  readonly other: (target: {
    readonly cluster: string | undefined;
    readonly node: string | undefined;
  }) => Promise<Cluster>;
  readonly signal: AbortSignal;
  note(line: string): void;
}

/** Reads the files first, because the export of one virtual host limits the comparison like -p. */
async function loadSides(
  sources: readonly [string, string | undefined],
  requested: string | undefined,
  clusters: DiffClusters,
): Promise<readonly [DefinitionsFile, DefinitionsFile]> {
  const options = { without: runParameters, signal: clusters.signal };
  const opened: Cluster[] = [];
  const other: DiffClusters['other'] = async (target) => {
    const cluster = await clusters.other(target);
    opened.push(cluster);
    return cluster;
  };
  try {
    const first = await openDiffSource(sources[0], { ...clusters, other }, options);
    const second = await openDiffSource(sources[1], { ...clusters, other }, options);
    return await fetchSides([first, second], requested, options);
  } finally {
    await Promise.all(opened.map((cluster) => cluster.close()));
  }
}

/**
 * Loads definitions from a file (an existing path, or a name with a slash or ending in .json) or a backup directory,
 * or opens a node (`rabbit@mq1`) or a configured cluster. Undefined means the selected cluster. Throws FileError for an
 * unreadable file, DataError for invalid content, and ConfigError for an unknown cluster.
 */
async function openDiffSource(
  source: string | undefined,
  clusters: DiffClusters,
  options: ReadDefinitionsOptions,
): Promise<Side> {
  if (source === undefined) return { name: clusters.own.name, api: clusters.own.api };
  if (isFile(source)) {
    const file = await loadDefinitions(await openFile(source), options);
    refuseMisspelt(file);
    for (const line of unknownNameWarnings(file)) clusters.note(line);
    return { ...requireDefinitions(file), name: source };
  }
  const cluster = await clusters.other(
    source.includes('@') ? { cluster: undefined, node: source } : { cluster: source, node: undefined },
  );
  return { name: source, api: cluster.api };
}

const isFile = (source: string): boolean => existsSync(source) || /[/\\]|\.json(\.gz)?$/.test(source);

async function openFile(source: string): Promise<DefinitionsSource> {
  const isDirectory = await readingFile(source, async () => (await stat(source)).isDirectory());
  return fileSource(isDirectory ? join(source, 'definitions.json') : source);
}
