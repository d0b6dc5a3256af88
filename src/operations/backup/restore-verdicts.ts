import { getOverview, identityColumns } from '../../api/overview.js';
import { compareVersions } from '../../cluster/capabilities.js';
import { CliError } from '../../errors.js';
import type { Member } from '../member.js';
import type { Verdict } from '../preflight/verdict.js';
import type { RunOptions } from '../run-options.js';
import { seriesOf } from '../tables/upgrade-path.js';
import type { Manifest } from './manifest.js';
import { verifyBackupParts } from './proof.js';

/** Checks that the backup is intact and matches the target nodes. */
export async function backupVerdicts(
  manifest: Manifest,
  members: readonly Member[],
  selected: readonly Member[],
  { backupDir = '', restores = [] }: RunOptions,
): Promise<readonly Verdict[]> {
  const { nodes, definitions } = manifest;
  const used = nodes.filter(({ name }) => selected.some((member) => member.name === name));
  const fileVerdicts = await verifyBackupParts(backupDir, {
    ...(restores.includes('definitions') && { definitions }),
    ...(restores.includes('configuration') && { configuration: used }),
  });
  const missing = nodes.filter(({ name }) => !members.some((member) => member.name === name)).map(({ name }) => name);
  const absent: Verdict = {
    ...{ check: 'names', level: 'warning' },
    message: `the backup has nodes that are not members: ${missing.join(', ')}`,
  };
  const ok = (check: string, message: string): Verdict => ({ check, level: 'ok', message });
  return [
    ...fileVerdicts,
    ...(missing.length > 0 ? [absent] : [ok('names', 'every node in the backup is a member')]),
    ...(await versionVerdicts(manifest, members, selected)),
  ];
}

async function versionVerdicts(
  { nodes }: Manifest,
  members: readonly Member[],
  selected: readonly Member[],
): Promise<readonly Verdict[]> {
  const check = 'versions';
  const found = await Promise.all(
    members.map(async ({ name, node }): Promise<readonly Verdict[]> => {
      const backupVersion = (nodes.find((entry) => entry.name === name) ?? nodes[0])?.rabbitmq ?? '';
      const runningVersion = await getOverview(node.api, identityColumns).then(
        ({ rabbitmq_version: version }) => version ?? '',
        (error: unknown) => {
          if (error instanceof CliError) return error;
          throw error;
        },
      );
      if (runningVersion instanceof CliError)
        return [{ check, level: 'blocker', node: name, message: runningVersion.message }];
      if (backupVersion === '' || seriesOf(runningVersion) === seriesOf(backupVersion)) return [];
      const mismatch = `runs ${runningVersion}, but the backup is from ${backupVersion}`;
      if (selected.some((member) => member.name === name)) {
        const message = `${mismatch}: settings from another release series may prevent it from starting`;
        return [{ check, level: 'blocker', node: name, message, override: 'version-skew' }];
      }
      // Definitions from an older series are fine: an upgrade by migration to a new cluster imports them too.
      return compareVersions(runningVersion, backupVersion) < 0
        ? [{ check, level: 'warning', node: name, message: `${mismatch}: it may not support all of the definitions` }]
        : [];
    }),
  );
  const verdicts = found.flat();
  return verdicts.length > 0
    ? verdicts
    : [{ check, level: 'ok', message: 'all node versions are compatible with the backup' }];
}
