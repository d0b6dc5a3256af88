import { getFullOverview } from '../../api/overview.ts';
import { listQueues } from '../../api/queues.ts';
import { defaultQueueTypeOf, listVhosts } from '../../api/vhosts.ts';
import { asUnknown } from '../../errors.ts';
import { type ConsumerSource, countConsumers } from '../../queues/listed-consumers.ts';
import { objectKey } from '../../text/object-key.ts';

/** How applications use a cluster. A part is undefined if the cluster does not report it. */
export interface Usage {
  /** The number of consumers by `VHOST\0QUEUE`. */
  readonly consumers: Readonly<Record<string, number>> | undefined;
  readonly connections: number | undefined;
  /** By virtual host; `classic` where none is set. */
  readonly defaultQueueTypes: Readonly<Record<string, string>> | undefined;
}

export async function readUsage(cluster: ConsumerSource): Promise<Usage> {
  const [consumers, overview, vhosts] = await Promise.all([
    countConsumers(cluster).catch(asUnknown),
    getFullOverview(cluster.api).catch(asUnknown),
    listVhosts(cluster.api, ['name', 'metadata', 'default_queue_type']).catch(asUnknown),
  ]);
  return {
    consumers,
    connections: overview?.object_totals?.connections,
    defaultQueueTypes:
      vhosts && Object.fromEntries(vhosts.map((one) => [one.name ?? '', defaultQueueTypeOf(one) ?? 'classic'])),
  };
}

/** Like `readUsage`, without the consumers of temporary queues, which often return under another name. */
export async function readLastingUsage(cluster: ConsumerSource): Promise<Usage> {
  const usage = await readUsage(cluster);
  const counts = Object.entries(usage.consumers ?? {});
  if (counts.length === 0) return usage;
  const queues = await listQueues(cluster.api, undefined, ['auto_delete', 'exclusive']).catch(asUnknown);
  const lasting = new Set(
    queues?.filter((queue) => !queue.auto_delete && !queue.exclusive && !queue.name?.startsWith('amq.')).map(objectKey),
  );
  return { ...usage, consumers: queues && Object.fromEntries(counts.filter(([queue]) => lasting.has(queue))) };
}
