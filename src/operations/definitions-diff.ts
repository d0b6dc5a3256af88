import type { Cluster } from '../cluster/cluster.js';
import { compareDefinitions } from '../cluster/definitions/compare-definitions.js';
import { type DiffClusters, loadDiffSource } from '../cluster/definitions/diff-source.js';
import { differencesJson, differencesText } from '../cluster/definitions/difference-report.js';
import { jsonPieces, writePieces } from '../cluster/definitions/lazy-list.js';
import type { ObjectKind } from '../cluster/definitions/object-kinds.js';
import { placeForComparison } from '../cluster/definitions/placement.js';
import { lockParameter, planParameter } from '../cluster/lock/lock-record.js';
import type { Result } from '../format/result.js';

/** The input of the `diff-definitions` command. */
export interface DiffInput {
  readonly args: { readonly first: string; readonly second: string | undefined };
  readonly flags: { readonly 'ignore-passwords': boolean; readonly vhost: string | undefined };
  readonly cluster: Cluster;
  readonly otherCluster: DiffClusters['other'];
  readonly signal: AbortSignal;
  readonly outputFormat: 'text' | 'json' | 'erlang';
}

/** Compares definitions, prints the differences and exits with 0 or 1. Ignores run locks on both sides. */
export function runDiff(input: DiffInput, ignore: ReadonlySet<ObjectKind>): Result {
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
  const { args, flags, cluster, signal } = input;
  const clusters: DiffClusters = { own: cluster, other: (name) => input.otherCluster(name), signal };
  const readOptions = { without: new Set([lockParameter, planParameter]) };
  const [first, second] = await Promise.all([
    loadDiffSource(args.first, clusters, readOptions),
    loadDiffSource(args.second, clusters, readOptions),
  ]);
  const [one, other, vhost] = placeForComparison(first, second, flags.vhost);
  const differences = compareDefinitions(one, other, { ignorePasswords: flags['ignore-passwords'], ignore, vhost });
  return { names: [first.name, second.name] as const, differences, exitCode: differences.length === 0 ? 0 : 1 };
}
