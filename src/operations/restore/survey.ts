import { join } from 'node:path';
import { getOverview, identityColumns } from '../../api/overview.ts';
import { getCurrentUser } from '../../api/users.ts';
import { importedLinkVerdicts } from '../../checks/preflight/imported-links.ts';
import { importedPolicyVerdicts } from '../../checks/preflight/imported-policies.ts';
import type { RunCheckName } from '../../checks/preflight/run-checks.ts';
import type { Verdict } from '../../checks/preflight/verdict.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import { runParameters } from '../../cluster/stored-runs/lock-record.ts';
import type { Member, QueryableMember } from '../../cluster/stored-runs/member.ts';
import { hasMigration, withoutMigration } from '../../cluster/stored-runs/migration-objects.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import type { DefinedObjects } from '../../definitions/defined-objects.ts';
import { fieldsText, isPassword, objectText } from '../../definitions/differences.ts';
import { findObstacles, obstacleText } from '../../definitions/import-obstacles.ts';
import { fetchBroker, fetchImportTarget, type ImportPreview, previewImport } from '../../definitions/import-preview.ts';
import { firstLines } from '../../definitions/lazy-list.ts';
import { belongsToLink, hasLinkExchanges, withoutLinkExchanges } from '../../definitions/link-exchanges.ts';
import { fitsLogin } from '../../definitions/password-hash.ts';
import { type PlacedDefinitions, placeDefinitions } from '../../definitions/placement.ts';
import {
  type DefinitionsSource,
  fileSource,
  loadDefinitions,
  requireDefinitions,
} from '../../definitions/read-definitions.ts';
import { withoutLinks } from '../../definitions/vhost-copy.ts';
import { CliError } from '../../errors.ts';
import type { BackedUpNode, Manifest } from '../../runs/backup-files/backup-directory.ts';
import { listConfigurationFiles } from '../../runs/backup-files/configuration.ts';
import { verifyBackupParts } from '../../runs/backup-files/verify.ts';
import { andMore } from '../../text/first-few.ts';
import { compareVersions, seriesOf } from '../../versions/capabilities.ts';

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
    check: 'names',
    level: 'warning',
    problem: `the backup has nodes that are not members: ${missing.join(', ')}`,
  };
  const ok = (check: RunCheckName, problem: string): Verdict => ({ check, level: 'ok', problem });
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
        return [{ check, level: 'blocker', node: name, problem: runningVersion.message }];
      if (backupVersion === '' || seriesOf(runningVersion) === seriesOf(backupVersion)) return [];
      const mismatch = `runs ${runningVersion}, but the backup is from ${backupVersion}`;
      if (selected.some((member) => member.name === name)) {
        const problem = `${mismatch}: settings from another release series may prevent it from starting`;
        return [{ check, level: 'blocker', node: name, problem, override: 'version-skew' }];
      }
      // Definitions from an older series are fine: an upgrade by migration to a new cluster imports them too.
      return compareVersions(runningVersion, backupVersion) < 0
        ? [{ check, level: 'warning', node: name, problem: `${mismatch}: it may not support all of the definitions` }]
        : [];
    }),
  );
  const verdicts = found.flat();
  return verdicts.length > 0
    ? verdicts
    : [{ check, level: 'ok', problem: 'all node versions are compatible with the backup' }];
}

/** The run's lock does not count as a definition. */
const readOptions = { without: runParameters };

export interface BackupDefinitions extends PlacedDefinitions {
  readonly source: DefinitionsSource;
  readonly omitsMigration: boolean;
}

/** The definitions of a backup, without an open migration and the exchanges of federation links. Throws DataError, FileError. */
export async function readBackupDefinitions(
  directory: string,
  { definitions }: Manifest,
  options?: RunOptions,
): Promise<BackupDefinitions> {
  const read = async (source: DefinitionsSource) => ({
    source,
    ...placeDefinitions(requireDefinitions(await loadDefinitions(source, readOptions))),
  });
  const whole = await read(await fileSource(join(directory, definitions.path)));
  const linkless = hasLinkExchanges(whole.objects) ? withoutLinkExchanges(whole.source) : whole.source;
  const omitsMigration = hasMigration(whole.objects);
  const lasting = omitsMigration ? withoutMigration(linkless) : linkless;
  const source = options?.omitLinks ? withoutLinks(lasting) : lasting;
  return { ...(source === whole.source ? whole : await read(source)), omitsMigration };
}

/** Predicts the effect of an import, without the objects of federation links. Throws if the export fails. */
export async function previewRestoreImport({ api }: Cluster, { objects }: PlacedDefinitions): Promise<ImportPreview> {
  return previewWithoutLinks(await fetchImportTarget(api, objects, {}, readOptions), objects);
}

export const previewWithoutLinks = (current: DefinedObjects, saved: DefinedObjects): ImportPreview =>
  previewImport(current, saved, (index) => belongsToLink(saved.at(index).kind, saved.at(index).record));

/** Like `previewRestoreImport`, with verdicts about objects that the server would refuse or skip, and about policies. */
export async function planRestoreImport(
  cluster: Cluster,
  { objects, omitsMigration }: BackupDefinitions,
): Promise<{ readonly preview: ImportPreview; readonly verdicts: readonly Verdict[] }> {
  const [current, broker] = await Promise.all([
    fetchImportTarget(cluster.api, objects, {}, readOptions),
    cluster.version().then(({ rabbitmq }) => fetchBroker(cluster.api, rabbitmq)),
  ]);
  const obstacles = findObstacles(current, objects, broker);
  const preview = previewWithoutLinks(current, objects);
  const warnings = (['refused', 'skipped'] as const)
    .flatMap((effect) =>
      firstLines(
        obstacles[effect].map((obstacle) => obstacleText(obstacle, `would be ${effect}`)),
        20,
      ),
    )
    .concat(
      omitsMigration
        ? 'the backup was taken during migrate-queues: the record and the temporary objects of that migration are not restored'
        : [],
    )
    .map((problem): Verdict => ({ check: 'definitions', level: 'warning', problem }));
  const losses = await Promise.all([importedPolicyVerdicts(cluster, objects), importedLinkVerdicts(cluster, objects)]);
  return { preview, verdicts: [...warnings, ...losses.flat()] };
}

/** True if nothing is left to import. */
export const isImported = ({ added, changed }: ImportPreview): boolean => added.length === 0 && changed.length === 0;

/** Returns the node's files that are missing or differ from the backup. Throws the errors of `listConfigurationFiles`. */
export async function findChangedFiles(member: QueryableMember, { files }: BackedUpNode): Promise<readonly string[]> {
  if (files.length === 0) return [];
  const paths = files.map(({ path }) => path);
  const current = await listConfigurationFiles(member, { withSecrets: true, paths });
  const byPath = new Map(current.files.map(({ path, sha256 }) => [path, sha256]));
  return files.filter(({ path, sha256 }) => byPath.get(path) !== sha256).map(({ path }) => path);
}

/**
 * Warns about the files in /etc/rabbitmq that the backup lacks; a restore keeps them. Ignores keys and certificates,
 * which the backup may omit. Throws the errors of `listConfigurationFiles`.
 */
export async function addedFileVerdicts(
  member: QueryableMember,
  { files, leftOut }: BackedUpNode,
): Promise<readonly Verdict[]> {
  const known = new Set([...files.map(({ path }) => path), ...leftOut]);
  const current = await listConfigurationFiles(member, { withSecrets: false });
  const added = current.files.map(({ path }) => path).filter((path) => !known.has(path));
  const problem = `files not in the backup are kept and apply at the next start: ${added.join(', ')}`;
  return added.length === 0 ? [] : [{ check: 'files', level: 'warning', node: member.name, problem }];
}

/** Blocks an import that changes the current user's password or removes its administrator tag: the run could not finish. */
export async function lockoutVerdicts(cluster: Cluster, { changed }: ImportPreview): Promise<readonly Verdict[]> {
  const users = changed.filter(({ object }) => object.kind === 'users');
  if (users.length === 0) return [];
  const { name } = await getCurrentUser(cluster.api);
  const currentUser = [...users].find(({ object }) => object.name === name);
  if (currentUser === undefined) return [];
  const tags = currentUser.object.fields.tags;
  const losesTag = currentUser.object.written.has('tags') && !(Array.isArray(tags) && tags.includes('administrator'));
  const losesPassword =
    currentUser.fields.some(({ field }) => isPassword(field)) &&
    !(await fitsLogin(currentUser.object.fields, (await cluster.answering()).login));
  if (!losesTag && !losesPassword) return [];
  const change = losesTag ? 'no administrator tag' : 'a different password hash, which does not match this login';
  const problem = `the backup gives the logged-in user ${name} ${change}: the restore could not finish`;
  const advice = 'Log in as another administrator with --username';
  return [{ check: 'definitions', level: 'blocker', problem, separator: '. ', advice }];
}

/** Warns about objects that will still differ from the backup, and about passwords that the import resets. */
export function definitionVerdicts({ changed, kept }: ImportPreview): readonly Verdict[] {
  const check = 'definitions';
  const users = changed.filter(
    ({ object, fields }) => object.kind === 'users' && fields.some(({ field }) => isPassword(field)),
  );
  return [
    ...kept.map(
      ({ object, fields }): Verdict => ({
        check,
        level: 'warning',
        problem: `${objectText(object)} already exists and will not be changed: ${fieldsText(fields)}`,
      }),
    ),
    ...(users.length === 0
      ? []
      : [
          {
            check,
            level: 'warning',
            problem: `these users get their password from the backup: ${[...users].map(({ object }) => object.name).join(', ')}`,
          } as const,
        ]),
  ];
}

/** Describes the import: the counts and the first 30 objects. */
export function importPreviewLines(outlook: ImportPreview): readonly string[] {
  const { added, changed, kept, same } = outlook;
  const all = [
    ...added.first(30).map((object) => `  + ${objectText(object)}`),
    ...changed.first(30).map(({ object, fields }) => `  ~ ${objectText(object)}: ${fieldsText(fields)}`),
  ];
  const more = andMore(added.length + changed.length - 30, '  ');
  const counts = `${added.length} to add, ${changed.length} to change, ${same + kept.length} already present`;
  return [`Definitions: ${counts}.`, ...all.slice(0, 30), ...more, ...keptObjectLines(outlook)];
}

/** Lists the first 20 objects, if any, that exist only in the cluster: a restore deletes nothing. */
export function keptObjectLines(preview: Pick<ImportPreview, 'stays'>): readonly string[] {
  const stays = preview.stays.filter(({ kind, record }) => !belongsToLink(kind, record));
  if (stays.length === 0) return [];
  const more = andMore(stays.length - 20, ' ', ' (diff-definitions lists all)').join('');
  return [`Not in the backup, but kept in the cluster: ${stays.first(20).map(objectText).join(', ')}${more}.`];
}
