import { getOverview, identity } from '../../api/overview.js';
import { compareVersions } from '../../cluster/capabilities.js';
import { CliError } from '../../errors.js';
import type { Member } from '../member.js';
import type { Verdict } from '../preflight/verdict.js';
import type { RunOptions } from '../run-options.js';
import { seriesOf } from '../tables/upgrade-path.js';
import type { Manifest } from './manifest.js';
import { provenParts } from './proof.js';

/** Checks that the backup is intact and matches the target nodes. */
export async function backupVerdicts(
  manifest: Manifest,
  members: readonly Member[],
  chosen: readonly Member[],
  { backupDir = '', restores = [] }: RunOptions,
): Promise<readonly Verdict[]> {
  const { nodes, definitions } = manifest;
  const used = nodes.filter(({ name }) => chosen.some((member) => member.name === name));
  const proven = await provenParts(backupDir, {
    ...(restores.includes('definitions') && { definitions }),
    ...(restores.includes('configuration') && { configuration: used }),
  });
  const missing = nodes.filter(({ name }) => !members.some((member) => member.name === name)).map(({ name }) => name);
  const absent: Verdict = {
    ...{ check: 'names', level: 'warning' },
    message: `the backup has nodes that are not members: ${missing.join(', ')}`,
  };
  const fine = (check: string, message: string): Verdict => ({ check, level: 'ok', message });
  return [
    ...proven,
    ...(missing.length > 0 ? [absent] : [fine('names', 'every node in the backup is a member')]),
    ...(await versionVerdicts(manifest, members, chosen)),
  ];
}

async function versionVerdicts(
  { nodes }: Manifest,
  members: readonly Member[],
  chosen: readonly Member[],
): Promise<readonly Verdict[]> {
  const check = 'versions';
  const found = await Promise.all(
    members.map(async ({ name, node }): Promise<readonly Verdict[]> => {
      const then = (nodes.find((of) => of.name === name) ?? nodes[0])?.rabbitmq ?? '';
      const now = await getOverview(node.api, identity).then(
        ({ rabbitmq_version: version }) => version ?? '',
        (error: unknown) => {
          if (error instanceof CliError) return error;
          throw error;
        },
      );
      if (now instanceof CliError) return [{ check, level: 'blocker', node: name, message: now.message }];
      if (then === '' || seriesOf(now) === seriesOf(then)) return [];
      const runs = `runs ${now}, but the backup is from ${then}`;
      if (chosen.some((member) => member.name === name)) {
        const message = `${runs}: settings from another release series may prevent it from starting`;
        return [{ check, level: 'blocker', node: name, message, override: 'version-skew' }];
      }
      // Definitions from an older series are fine: an upgrade by migration to a new cluster imports them too.
      return compareVersions(now, then) < 0
        ? [{ check, level: 'warning', node: name, message: `${runs}: it may not support all of the definitions` }]
        : [];
    }),
  );
  const verdicts = found.flat();
  return verdicts.length > 0
    ? verdicts
    : [{ check, level: 'ok', message: 'all node versions are compatible with the backup' }];
}
