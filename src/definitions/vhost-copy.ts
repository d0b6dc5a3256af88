// What an operator must know before the export of one virtual host goes into another one.

import { type Fields, rewriteList } from '../api/definitions.js';
import type { ManagementApi } from '../api/management-api.js';
import { asRecord } from '../api/shapes.js';
import { listVhosts } from '../api/vhosts.js';
import { visible } from '../format/visible.js';
import { commandToType } from '../text/advice.js';
import { utf8Chunks } from '../text/text-input.js';
import { kindSpecs } from './document.js';
import type { DefinitionsFile, DefinitionsSource } from './read-definitions.js';

/** Names the shovels and upstreams of a file that goes into a virtual host of another name. Undefined if it has none. */
export function describeCopiedLinks(file: DefinitionsFile, target: string): string | undefined {
  if (file.vhost === target) return undefined;
  const lines = [...file.objects.ofKind('parameters')].flatMap(({ record }) => describeLink(record) ?? []);
  if (lines.length === 0) return undefined;
  return [
    `the copies in "${target}" keep their URIs, so they consume from the same sources as the originals:`,
    ...lines.map((line) => `  ${line}`),
    'Add --omit-links to import the file without shovels and upstreams.',
  ]
    .map(visible)
    .join('\n');
}

function describeLink({ component, name, value }: Fields): string | undefined {
  const fields = asRecord(value);
  if (component === 'federation-upstream') return `upstream "${name}" reads from ${addresses(fields.uri)}`;
  if (component !== 'shovel') return undefined;
  const kind = ['queue', 'exchange', 'address'].find((one) => fields[`src-${one}`] !== undefined);
  const source = kind === undefined ? '' : `${kind} "${fields[`src-${kind}`]}" `;
  return `shovel "${name}" reads ${source}from ${addresses(fields['src-uri'])}`;
}

/** Omits the login and the query, which can both have a password. */
const addresses = (uris: unknown): string =>
  [uris]
    .flat()
    .map((uri) => /^(amqps?:\/\/)(?:[^?]*@)?([^?@]*)(?:\?[^@]*)?$/.exec(String(uri))?.slice(1).join('') ?? 'its URI')
    .join(', ');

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
  const vhost = (await listVhosts(api, ['name', 'default_queue_type', 'metadata'])).find(({ name }) => name === target);
  if (vhost === undefined || kindSpecs.vhosts.fields({ ...vhost }).default_queue_type === wanted) return undefined;
  const command = commandToType('update_vhost_metadata', [target], { 'default-queue-type': wanted });
  return visible(
    `the import does not give "${target}" the file's default queue type, ${wanted}. To set it: ${command}`,
  );
}
