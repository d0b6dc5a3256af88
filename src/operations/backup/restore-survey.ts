import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { getOwnUser } from '../../api/who-am-i.js';
import type { Cluster } from '../../cluster/cluster.js';
import { isPassword } from '../../cluster/definitions/compare-definitions.js';
import { definitionsOf } from '../../cluster/definitions/definitions-of.js';
import { fieldsText, objectText } from '../../cluster/definitions/difference-text.js';
import { type ImportOutlook, importOutlook } from '../../cluster/definitions/import-outlook.js';
import { type DefinedObjects, readDefinitions } from '../../cluster/definitions/read-definitions.js';
import { readingFile } from '../../file-error.js';
import { lockParameter, planParameter } from '../lock-record.js';
import type { AskedMember } from '../member.js';
import type { Verdict } from '../preflight/verdict.js';
import { configurationFiles } from './configuration-files.js';
import type { BackedUpNode, Manifest } from './manifest.js';

/** The run's lock does not count as a definition. */
const reading = { without: new Set([lockParameter, planParameter]) };

/** The definitions of a backup. Throws DataError, FileError. */
export async function definitionsIn(directory: string, { definitions }: Manifest): Promise<DefinedObjects> {
  const file = join(directory, definitions.path);
  return readDefinitions(await readingFile(file, () => readFile(file, 'utf8')), file, reading);
}

/** Predicts the effect of importing `wanted`. Throws if the export fails. */
export async function outlookOf(cluster: Cluster, wanted: DefinedObjects): Promise<ImportOutlook> {
  return importOutlook(await definitionsOf(cluster.api, cluster.name, {}, reading), wanted);
}

/** True if nothing is left to import. */
export const isImported = ({ added, changed }: ImportOutlook): boolean => added.length === 0 && changed.length === 0;

/** Returns the node's files that are missing or differ from the backup. Throws the errors of `configurationFiles`. */
export async function otherFiles(member: AskedMember, { files }: BackedUpNode): Promise<readonly string[]> {
  if (files.length === 0) return [];
  const paths = files.map(({ path }) => path);
  const now = await configurationFiles(member, { withSecrets: true, paths });
  const byPath = new Map(now.files.map(({ path, sha256 }) => [path, sha256]));
  return files.filter(({ path, sha256 }) => byPath.get(path) !== sha256).map(({ path }) => path);
}

/**
 * Returns the files in /etc/rabbitmq that the backup lacks; a restore keeps them. Ignores keys and certificates, which
 * the backup may omit. Throws the errors of `configurationFiles`.
 */
export async function filesSince(member: AskedMember, { files, leftOut }: BackedUpNode): Promise<readonly string[]> {
  const known = new Set([...files.map(({ path }) => path), ...leftOut]);
  const now = await configurationFiles(member, { withSecrets: false });
  return now.files.map(({ path }) => path).filter((path) => !known.has(path));
}

/** Blocks an import that changes the current user's password or removes its administrator tag: the run could not finish. */
export async function ownUserVerdicts({ api }: Cluster, { changed }: ImportOutlook): Promise<readonly Verdict[]> {
  const users = changed.filter(({ object }) => object.kind === 'users');
  if (users.length === 0) return [];
  const { name } = await getOwnUser(api);
  const own = users.find(({ object }) => object.name === name);
  if (own === undefined) return [];
  const tags = own.object.fields.tags;
  const losesTag = own.object.written.has('tags') && !(Array.isArray(tags) && tags.includes('administrator'));
  const losesPassword = own.fields.some(({ field }) => isPassword(field));
  if (!losesTag && !losesPassword) return [];
  const what = losesTag ? 'no administrator tag' : 'a different password or salt';
  const message = `the backup gives the logged-in user ${name} ${what}: the restore could not finish. Log in as another administrator with --username`;
  return [{ check: 'definitions', level: 'blocker', message }];
}

/** Warns about objects that will still differ from the backup, and about passwords that the import resets. */
export function definitionVerdicts({ changed, kept }: ImportOutlook): readonly Verdict[] {
  const check = 'definitions';
  const users = changed.filter(
    ({ object, fields }) => object.kind === 'users' && fieldsText(fields).includes('password'),
  );
  return [
    ...kept.map(
      ({ object, fields }): Verdict => ({
        ...{ check, level: 'warning' },
        message: `${objectText(object)} already exists and will not be changed: ${fieldsText(fields)}`,
      }),
    ),
    ...(users.length === 0
      ? []
      : [
          {
            ...{ check, level: 'warning' as const },
            message: `these users get their password from the backup: ${users.map(({ object }) => object.name).join(', ')}`,
          },
        ]),
  ];
}

/** Describes the import: the counts and the first 30 objects. */
export function outlookLines(outlook: ImportOutlook): readonly string[] {
  const { added, changed, kept, same } = outlook;
  const all = [
    ...added.map((object) => `  + ${objectText(object)}`),
    ...changed.map(({ object, fields }) => `  ~ ${objectText(object)}: ${fieldsText(fields)}`),
  ];
  const more = all.length > 30 ? [`  and ${all.length - 30} more`] : [];
  const counts = `${added.length} to add, ${changed.length} to change, ${same + kept.length} already present`;
  return [`Definitions: ${counts}.`, ...all.slice(0, 30), ...more, ...stayingText(outlook)];
}

/** Lists the first 20 objects, if any, that exist only in the cluster: a restore deletes nothing. */
export function stayingText({ stays }: Pick<ImportOutlook, 'stays'>): readonly string[] {
  if (stays.length === 0) return [];
  const more = stays.length > 20 ? ` and ${stays.length - 20} more (diff-definitions lists all)` : '';
  return [`Not in the backup, but kept in the cluster: ${stays.slice(0, 20).map(objectText).join(', ')}${more}.`];
}
