// The server has its own export of one virtual host, but that names no virtual host in 3.x, and has none of the
// corrections of export-fallback.ts. So this one has what the export of the cluster has, in the server's format.
import { text } from 'node:stream/consumers';
import { exportDefinitions, type Fields, type ObjectKind } from '../api/definitions.ts';
import { parseJson, printJson } from '../api/json.ts';
import type { ManagementApi } from '../api/management-api.ts';
import { noSuchVhost } from '../api/refusals.ts';
import { asRecord } from '../api/shapes.ts';
import { DataError } from '../errors.ts';
import { visible } from '../format/visible.ts';
import { decodeText } from '../text/text-input.ts';
import { listOf, teamKinds, vhostKinds, withoutKeys } from './document.ts';
import { readVhostWithPermissions, type Waiting } from './partial-export.ts';
import { collectBytes, type DefinitionsSource, textSource } from './read-definitions.ts';

/** Returns what `selectVhost` makes of the cluster's export, and if possible reads only that part. Throws export errors. */
export async function fetchVhostDocument(api: ManagementApi, vhost: string, options: Waiting): Promise<Fields> {
  const lists = new Map<ObjectKind, Fields[]>();
  const add = (kind: ObjectKind, record: Fields) => lists.getOrInsert(kind, []).push(record);
  const versions = await readVhostWithPermissions(api, vhost, { add }, options);
  const document = versions
    ? { ...versions, rabbit_version: versions.rabbitmq_version, ...Object.fromEntries(lists) }
    : asRecord(parseJson(await text(exportDefinitions(api, undefined, options))));
  return selectVhost(document, vhost);
}

/** Reduces the export of a cluster to one virtual host, which its objects still name. Throws DataError if it is missing. */
export function selectVhost(document: Fields, vhost: string): Fields {
  const vhosts = listOf(document, 'vhosts').filter(({ name }) => name === vhost);
  if (vhosts.length === 0) throw noSuchVhost(vhost)();
  const lists = teamKinds.map((kind) => [kind, listOf(document, kind).filter((object) => object.vhost === vhost)]);
  return { ...versionsOf(document), vhosts, ...Object.fromEntries(lists) };
}

/** Cuts the export of one virtual host from a file for a cluster, in valid JSON. Throws DataError if it has nothing of it. */
export async function vhostPartOf(
  source: DefinitionsSource,
  vhost: string,
  kinds = vhostKinds,
): Promise<DefinitionsSource> {
  const whole = asRecord(parseJson(decodeText(await collectBytes(source), source)));
  // A file that was written by hand need not list its virtual hosts, or name one in each object.
  const lists = kinds.map((kind) => [kind, listOf(whole, kind).map((object) => ({ vhost, ...object }))]);
  const listed = listOf(whole, 'vhosts').find(({ name }) => name === vhost);
  const part = selectVhost({ ...whole, ...Object.fromEntries(lists), vhosts: [listed ?? { name: vhost }] }, vhost);
  if (listed === undefined && kinds.every((kind) => listOf(part, kind).length === 0))
    throw new DataError(`${source.name} has nothing of the virtual host '${visible(vhost)}', so nothing was imported`, {
      hint: 'Correct -p, or omit it to import the whole file. Only a file of export_definitions -p can go into a virtual host of another name.',
    });
  return textSource(source.name, printJson(asVhostExport(part, kinds)));
}

/** Turns the result of `selectVhost` into a file that can be imported into any virtual host. */
export function asVhostExport(document: Fields, kinds: readonly ObjectKind[]): Fields {
  const [{ name, metadata, description, tags, default_queue_type } = {}] = listOf(document, 'vhosts');
  const lists = kinds.map((kind) => [kind, listOf(document, kind).map((object) => withoutKeys(object, /^vhost$/))]);
  return {
    ...versionsOf(document),
    rabbitmq_definition_format: 'single_virtual_host',
    original_vhost_name: name,
    metadata: { description, tags, default_queue_type, ...asRecord(metadata) },
    ...Object.fromEntries(lists),
  };
}

const versionsOf = ({ rabbit_version, rabbitmq_version, product_name, product_version }: Fields): Fields => ({
  rabbit_version,
  rabbitmq_version,
  product_name,
  product_version,
});
