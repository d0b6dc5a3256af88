// The server has its own export of one virtual host, but that names no virtual host in 3.x, and has none of the
// corrections of export-fallback.ts. So this one is cut from the export of the cluster, in the server's format.
import type { Fields } from '../api/definitions.js';
import { noSuchVhost } from '../api/refusals.js';
import { asRecord } from '../api/shapes.js';
import { listOf, vhostKinds, withoutKeys } from './document.js';

/** Reduces the export of a cluster to one virtual host, which its objects still name. Throws DataError if it is missing. */
export function selectVhost(document: Fields, vhost: string): Fields {
  const vhosts = listOf(document, 'vhosts').filter(({ name }) => name === vhost);
  if (vhosts.length === 0) throw noSuchVhost(vhost)();
  const lists = vhostKinds.map((kind) => [kind, listOf(document, kind).filter((object) => object.vhost === vhost)]);
  return { ...versionsOf(document), vhosts, ...Object.fromEntries(lists) };
}

/** Turns the result of `selectVhost` into a file that can be imported into any virtual host. */
export function asVhostExport(document: Fields): Fields {
  const [{ name, metadata, description, tags, default_queue_type } = {}] = listOf(document, 'vhosts');
  const lists = vhostKinds.map((kind) => [
    kind,
    listOf(document, kind).map((object) => withoutKeys(object, /^vhost$/)),
  ]);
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
