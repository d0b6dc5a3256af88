// Definitions as a copy for another virtual host or cluster.

import { isDeepStrictEqual } from 'node:util';
import { type Fields, rewriteList } from '../api/definitions.ts';
import type { ManagementApi } from '../api/management-api.ts';
import { asRecord } from '../api/shapes.ts';
import { listVhosts } from '../api/vhosts.ts';
import { visible } from '../format/visible.ts';
import { commandToType } from '../text/advice.ts';
import { utf8Chunks } from '../text/text-input.ts';
import { kindSpecs } from './document.ts';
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
