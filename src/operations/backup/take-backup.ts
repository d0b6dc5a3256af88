import { join } from 'node:path';
import { messageOf } from '../../checks/finding.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { CheckFailed } from '../../errors.ts';
import { counted } from '../../format/prose.ts';
import type { backupPlan, takenBackup } from '../../output/answers/operations.ts';
import { asReport } from '../../output/report.ts';
import {
  assertEmptyDirectory,
  definitionsFile,
  type Manifest,
  makeBackupDirectory,
  removeFailedBackup,
  writeManifest,
} from '../../runs/backup-files/backup-directory.ts';
import { backUpConfiguration, listFilesToBackUp } from '../../runs/backup-files/configuration.ts';
import type { RunConsole } from '../../runs/engine/engine.ts';
import { readClusterLock } from '../../runs/lock/read-lock.ts';
import { lockedBy } from '../../runs/lock/run-lock.ts';
import { openMembers } from '../../runs/reach/open-members.ts';
import { folderVerdicts } from '../../runs/runner/this-system.ts';
import { writeDefinitions } from '../../runs/steps/before-nodes.ts';
import { megabytes } from '../../text/quantities.ts';
import { leftOutText } from './left-out.ts';
import { findLockOut } from './lock-out.ts';

/**
 * Backs up definitions and configuration without prompting or changing any node. Resolves to 0. Throws Locked if a run
 * holds the cluster lock. Removes its files on failure.
 */
export async function takeBackup(console: RunConsole, options: RunOptions, json: boolean): Promise<number> {
  const { cluster, signal } = console;
  const directory = options.backupDir ?? '';
  const withSecrets = options.withSecrets === true;
  // A backup during an upgrade would mix two versions.
  const { held } = await readClusterLock(cluster);
  if (held !== undefined) throw lockedBy(held);
  const lockOut = await findLockOut(cluster);
  if (lockOut !== undefined) throw new CheckFailed(lockOut.message, { hint: lockOut.hint });
  const isNew = await makeBackupDirectory(directory);
  const take = async () => {
    await writeDefinitions({ cluster, signal }, join(directory, definitionsFile), 600);
    const members = await openMembers(cluster, options);
    const taken = await backUpConfiguration({ cluster: cluster.name, members, directory, withSecrets });
    await writeManifest(directory, taken);
    return taken;
  };
  const manifest = await take().catch((error: unknown) => removeFailedBackup(directory, isNew, error));
  for (const warning of folderVerdicts(options)) console.print(`Warning: ${messageOf(warning)}\n`);
  // Only a cold backup records replicas.
  const nodes = manifest.nodes.map(({ replicas, replicaFolders, isWhole, ...node }) => node);
  if (json)
    console.printJson<typeof takenBackup>(asReport({ version: 1, directory, manifest: { ...manifest, nodes } }));
  else console.print(`${backupText(directory, manifest)}${await leftOutText(cluster, directory, manifest)}\n`);
  return 0;
}

/** Prints the files that a backup would read from each node. Writes nothing. Resolves to 0. */
export async function planBackup(console: RunConsole, options: RunOptions, json: boolean): Promise<number> {
  const { cluster } = console;
  const directory = options.backupDir ?? '';
  await assertEmptyDirectory(directory);
  const members = await openMembers(cluster, options);
  const withSecrets = options.withSecrets === true;
  const nodes = await Promise.all(
    members.map(async (member) => ({ name: member.name, ...(await listFilesToBackUp(member, withSecrets)) })),
  );
  if (json) {
    console.printJson<typeof backupPlan>(asReport({ version: 1, directory, nodes }));
    return 0;
  }
  const lines = nodes.map(({ name, files, leftOut }) => {
    const excluded = leftOut.length === 0 ? '' : `; excluding ${leftOut.join(', ')} (needs --with-secrets)`;
    return `  ${name}: ${files.map(({ path }) => path).join(', ') || 'no files'}${excluded}`;
  });
  console.print(
    [`backup of ${cluster.name} to ${directory}: the cluster's definitions and these files`, ...lines, ''].join('\n'),
  );
  return 0;
}

/** Returns a human-readable summary of a backup, ending with a newline. */
function backupText(directory: string, { definitions, nodes }: Manifest): string {
  const rows = nodes.map((node) => {
    const parts = [
      `${node.name}: ${counted(node.files.length, 'file')}`,
      ...(node.data === undefined ? [] : [`data (${formatSize(node.data.bytes)})`]),
    ];
    return `  ${parts.join(', ')}`;
  });
  return [`Backup in ${directory}`, `  definitions: ${formatSize(definitions.bytes)}`, ...rows, ''].join('\n');
}

const formatSize = (bytes: number): string => (bytes < 1e6 ? `${Math.ceil(bytes / 1000)} kB` : megabytes(bytes));
