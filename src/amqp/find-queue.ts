import type { Queue } from '../api/queues.ts';
import { mapMissingObject } from '../api/vhosts.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { DataError } from '../errors.ts';
import { typeOfQueue } from '../queues/quorum/convert.ts';
import { getDefinition } from '../queues/rules/delivery-limit.ts';

/** Returns a queue's definition with its type. Throws DataError if it does not exist, and the errors of the API. */
export async function findQueue(
  { api }: Pick<Cluster, 'api'>,
  vhost: string,
  name: string,
): Promise<Queue & { readonly type: string }> {
  const queue = await mapMissingObject(
    api,
    vhost,
    getDefinition(api, vhost, name),
    (cause) => new DataError(`There is no queue "${name}" in virtual host "${vhost}"`, { cause }),
  );
  return { ...queue, type: typeOfQueue(queue) };
}
