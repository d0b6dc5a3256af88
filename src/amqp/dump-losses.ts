import type { Cluster } from '../cluster/cluster.ts';
import { type Loss, queueObject } from '../queues/loss.ts';
import { findDeliveryLimit } from '../queues/rules/delivery-limit.ts';
import { countLastDeliveries, isEmpty, requeueLosses } from '../queues/rules/last-delivery.ts';
import { findAmqp10Use } from './amqp10.ts';
import type { DumpRequest } from './dump.ts';

type Request = Pick<DumpRequest, 'vhost' | 'queue' | 'removes' | 'limit' | 'allowsInexact' | 'filter'>;

/** Returns what a dump would lose. Throws API errors. */
export const dumpLosses = async (cluster: Cluster, request: Request): Promise<readonly Loss[]> =>
  (
    await Promise.all([(request.filter ? searchLosses : atDeliveryLimit)(cluster, request), ofAmqp10(cluster, request)])
  ).flat();

/** Returns what a search would lose: it may requeue any message of the queue. Throws API errors. */
export const searchLosses = (cluster: Cluster, { vhost, queue }: Pick<Request, 'vhost' | 'queue'>) =>
  atDeliveryLimit(cluster, { vhost, queue, removes: false, limit: undefined, allowsInexact: false });

async function atDeliveryLimit(cluster: Cluster, { vhost, queue, removes, limit }: Request): Promise<readonly Loss[]> {
  const found = await findDeliveryLimit(cluster, vhost, queue);
  // With --remove, only a failure requeues messages. Under a limit of 0, that costs a whole batch.
  if (found === undefined || (removes ? found.limit > 0 : !found.countsNacks)) return [];
  const look = { ...found, vhost, queue, count: limit ?? Number.POSITIVE_INFINITY };
  const losses = await requeueLosses(cluster, look, await countLastDeliveries(cluster, look));
  return removes ? losses.map(({ object, effect }) => ({ object, effect: `if the dump fails, ${effect}` })) : losses;
}

/** Not every AMQP 1.0 message can be recognised, so the clients count. */
async function ofAmqp10(cluster: Cluster, { vhost, queue, removes, allowsInexact }: Request): Promise<readonly Loss[]> {
  const use = removes && !allowsInexact ? await findAmqp10Use(cluster, [vhost]) : undefined;
  if (!use?.isKnown || (await isEmpty(cluster, { vhost, queue }))) return [];
  const avoid =
    'Without --remove, the queue keeps the originals. If these properties do not matter, add --allow-inexact.';
  return [{ object: queueObject(vhost, queue), effect: use.text, avoid }];
}
