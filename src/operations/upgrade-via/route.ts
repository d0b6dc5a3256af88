import { askEach, type NamedNode, runningVersion } from '../../checks/facts/node-queries.ts';
import { distinctVersions } from '../../checks/nodes/versions.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { isRelease, rabbitVersion } from '../../machines/packages/package-manager.ts';
import { availableVersions } from '../../machines/packages/package-systems.ts';
import { compareVersions, seriesOf } from '../../versions/capabilities.ts';
import { checkUpgradePath, legalChain, newestKnownPatch } from '../../versions/upgrade-path.ts';

/** The versions that the members run, lowest first. */
export interface RunningVersions {
  readonly versions: readonly string[];
  /** False if a member did not answer. */
  readonly isComplete: boolean;
}

export async function readRunningVersions(members: readonly NamedNode[]): Promise<RunningVersions> {
  const { found } = await askEach(members, async (member) => [await runningVersion(member)], ignored);
  return { versions: distinctVersions(found), isComplete: found.filter(Boolean).length === members.length };
}

/** The checks of the first hop report a node that does not answer. */
const ignored = () => undefined;

/** Returns the target of each hop. Omits the versions that the cluster has passed, so a command can be repeated. */
export async function chooseTargets(
  members: readonly NamedNode[],
  running: readonly string[],
  { via = [], target = '' }: RunOptions,
): Promise<readonly string[]> {
  const [lowest] = running;
  if (lowest === undefined) return [target];
  if (via !== 'auto') return [...via.filter((one) => compareVersions(rabbitVersion(one), lowest) > 0), target];
  const { found } = await askEach(members, async ({ node }) => [await availableVersions(node.host)], ignored);
  const [first = [], ...others] = found.map((versions) => versions.filter(isRelease).map(rabbitVersion));
  const everywhere = first.filter((version) => others.every((versions) => versions.includes(version)));
  return [...versionsBetween(running, rabbitVersion(target), everywhere), target];
}

/**
 * Returns the newest available version of each series on the shortest supported way. An unfinished hop comes first. For
 * a series without a package it returns the newest known version, which the checks then report as missing.
 */
export function versionsBetween(
  running: readonly string[],
  to: string,
  available: readonly string[],
): readonly string[] {
  const from = running.at(-1) ?? to;
  if (compareVersions(from, to) >= 0) return [];
  const newestOf = (series: string) =>
    distinctVersions(available).findLast((version) => seriesOf(version) === series) ??
    newestKnownPatch(series) ??
    series;
  const between = legalChain(from, to).slice(1, -1).map(newestOf);
  const isLegal = (start: string) => checkUpgradePath(start, between[0] ?? to, { khepri: false }).kind === 'legal';
  // 3.12 needs 3.11.18 or later.
  const patches = [newestOf(seriesOf(from)), newestKnownPatch(seriesOf(from)) ?? from];
  const patch = isLegal(from) ? undefined : patches.find(isLegal);
  return [...(running.length > 1 ? [from] : []), ...(patch === undefined ? [] : [patch]), ...between];
}
