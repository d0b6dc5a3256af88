import { objectKey } from '../text/object-key.ts';
import { parseJson, printJson } from './json.ts';
import { type ManagementApi, type Path, path, type RequestOptions } from './management-api.ts';
import type { Queue } from './queues.ts';
import { asRecord, expectList } from './shapes.ts';
import type { Binding } from './topology.ts';
import { findUnlisted, QueueUnlisted } from './unlisted-queues.ts';

/**
 * Adds the queues and their bindings to an export that has none. With `management.enable_queue_totals` and without
 * statistics, the server drops them all; 4.3.6 does not. Throws API errors, and QueueUnlisted.
 */
export async function completeExport(api: ManagementApi, exported: Buffer, options: RequestOptions): Promise<Buffer> {
  if (!exported.includes('"queues":[]')) return exported;
  const definitions = asRecord(parseJson(exported.toString(), true));
  if (expectList(api, definitions.queues).length > 0) return exported;
  const list = async <Item extends object>(where: Path, columns: string) => {
    const text = await api.request('GET', where, { ...options, query: { columns }, asText: true });
    return expectList<Item>(api, parseJson(String(text), true));
  };
  const { listed, unlisted } = await findUnlisted(api, undefined, () =>
    list<Queue>(path`queues`, 'name,vhost,durable,auto_delete,arguments,exclusive'),
  );
  const [down] = unlisted;
  if (down !== undefined) throw new QueueUnlisted(down);
  const queues = listed.flatMap(({ exclusive, ...queue }) => (exclusive === true ? [] : [queue]));
  const names = new Set(queues.map(objectKey));
  const all = await list<Binding>(path`bindings`, 'source,vhost,destination,destination_type,routing_key,arguments');
  const bindings = all.filter(
    ({ source, vhost, destination, destination_type: type }) =>
      source !== '' && (type === 'exchange' || names.has(objectKey({ vhost, name: destination }))),
  );
  return Buffer.from(printJson({ ...definitions, queues, bindings }));
}
