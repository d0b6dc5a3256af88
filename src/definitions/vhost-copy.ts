// Definitions as a copy for another virtual host or cluster.

import { isDeepStrictEqual } from 'node:util';
import { type Fields, rewriteList } from '../api/definitions.ts';
import type { ManagementApi } from '../api/management-api.ts';
import { isFound } from '../api/refusals.ts';
import { asRecord } from '../api/shapes.ts';
import { getUser } from '../api/users.ts';
import { listVhosts } from '../api/vhosts.ts';
import { mapSideBySide } from '../async/side-by-side.ts';
import { DataError } from '../errors.ts';
import { counted } from '../format/prose.ts';
import { visible } from '../format/visible.ts';
import { commandToType, lines } from '../text/advice.ts';
import { utf8Chunks } from '../text/text-input.ts';
import type { DefinedObjects } from './defined-objects.ts';
import { kindSpecs, permissionKinds } from './document.ts';
import { withoutUndefinedType } from './import.ts';
import { readNamedOrAll } from './named-objects.ts';
import type { DefinitionsFile, DefinitionsSource } from './read-definitions.ts';

const linkComponents: readonly unknown[] = ['shovel', 'federation-upstream', 'federation-upstream-set'];

/** The same definitions without shovels, upstreams and sets of upstreams. The source must be valid JSON. */
export const withoutLinks = (source: DefinitionsSource): DefinitionsSource => ({
  name: source.name,
  chunks: () =>
    rewriteList(utf8Chunks(source.chunks(), source), 'parameters', (all) =>
      all.filter(({ component }) => !linkComponents.includes(component)),
    ),
});

/** Returns a virtual host with its settings, or undefined if it does not exist. Throws API errors. */
export async function findVhost(api: ManagementApi, target: string): Promise<Fields | undefined> {
  const list = () => listVhosts(api, ['name', 'default_queue_type', 'metadata']);
  return (await readNamedOrAll(api, 'vhosts', [{ name: target }], list)).find(({ name }) => name === target);
}

/** Permissions are written last, so a missing user would leave half an import. Throws DataError and API errors. */
export async function requireUsers(api: ManagementApi, objects: DefinedObjects): Promise<void> {
  const named = permissionKinds.flatMap((kind) => [...objects.ofKind(kind)].map(({ record }) => record.user));
  const users = [...new Set(named)].filter((user) => typeof user === 'string');
  const exists = await mapSideBySide(users, (user) => isFound(getUser(api, user)));
  const missing = users.filter((_, at) => !exists[at]);
  if (missing.length === 0) return;
  throw new DataError(`the cluster lacks ${counted(missing.length, 'user')} with permissions in the file`, {
    exitCode: 69,
    hint: lines(
      'Nothing was imported. Remove these permissions from the file, or add each user first:',
      ...missing.map((user) => commandToType('add_user', [user])),
    ),
  });
}

/** The entry of `vhosts` that gives a virtual host the settings which the file names. Undefined if `present` has them. */
export function vhostToImport({ settings = {} }: DefinitionsFile, name: string, present?: Fields): Fields | undefined {
  const { metadata, default_queue_type: type } = settings;
  const wanted = { ...asRecord(metadata), ...(type !== undefined && { default_queue_type: type }) };
  const entry = withoutUndefinedType({ name, metadata: { ...asRecord(present?.metadata), ...wanted } });
  const { fields } = kindSpecs.vhosts;
  const isSame = present && isDeepStrictEqual(fields(present), fields({ metadata: { ...fields(present), ...wanted } }));
  return isSame ? undefined : entry;
}

/** Without --prune, an existing virtual host keeps its default queue type. Undefined unless the file asks for another one. */
export function describeKeptQueueType({ objects }: DefinitionsFile, vhost: Fields): string | undefined {
  const [wanted, target] = [objects.queueTypeIn(undefined), String(vhost.name)];
  // `classic` is also the type of a file that names none.
  if (wanted === 'classic' || kindSpecs.vhosts.fields(vhost).default_queue_type === wanted) return undefined;
  const command = commandToType('update_vhost_metadata', [target], { 'default-queue-type': wanted });
  return visible(
    `the import does not give "${target}" the file's default queue type, ${wanted}. To set it: ${command}`,
  );
}
