// Definitions as a copy for another virtual host or cluster.

import { rewriteList } from '../api/definitions.ts';
import type { ManagementApi } from '../api/management-api.ts';
import { listVhosts } from '../api/vhosts.ts';
import { visible } from '../format/visible.ts';
import { commandToType } from '../text/advice.ts';
import { utf8Chunks } from '../text/text-input.ts';
import { kindSpecs } from './document.ts';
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

/** An import into one virtual host leaves its default queue type. Undefined unless the file asks for another one. */
export async function describeKeptQueueType(
  api: ManagementApi,
  { objects }: DefinitionsFile,
  target: string,
): Promise<string | undefined> {
  const wanted = objects.queueTypeIn(undefined);
  // This is also the type of a file that names none.
  if (wanted === 'classic') return undefined;
  const list = () => listVhosts(api, ['name', 'default_queue_type', 'metadata']);
  const vhost = (await readNamedOrAll(api, 'vhosts', [{ name: target }], list)).find(({ name }) => name === target);
  if (vhost === undefined || kindSpecs.vhosts.fields(vhost).default_queue_type === wanted) return undefined;
  const command = commandToType('update_vhost_metadata', [target], { 'default-queue-type': wanted });
  return visible(
    `the import does not give "${target}" the file's default queue type, ${wanted}. To set it: ${command}`,
  );
}
