import type { ManagementApi } from '../../api/management-api.ts';
import { getFullOverview } from '../../api/overview.ts';
import { listQueues } from '../../api/queues.ts';
import { defaultQueueTypeOf, listVhosts } from '../../api/vhosts.ts';
import { asUnknown } from '../../errors.ts';
import type { ToolNode } from '../../queues/ask-queues.ts';
import { countConsumers } from '../../queues/listed-consumers.ts';
import { objectKey } from '../../text/object-key.ts';

/** How applications use a cluster. A part is undefined if the cluster does not report it. */
export interface Usage {
  /** The number of consumers by `VHOST\0QUEUE`. */
  readonly consumers: Readonly<Record<string, number>> | undefined;
  readonly connections: number | undefined;
  /** By virtual host; `classic` where none is set. */
  readonly defaultQueueTypes: Readonly<Record<string, string>> | undefined;
}

/** Reads the usage in three requests. With `node`, it omits the consumers that have left. */
export async function readUsage(api: ManagementApi, node?: ToolNode): Promise<Usage> {
  const [consumers, overview, vhosts] = await Promise.all([
    countConsumers(api, node).catch(asUnknown),
    getFullOverview(api).catch(asUnknown),
    listVhosts(api, ['name', 'metadata', 'default_queue_type']).catch(asUnknown),
  ]);
  return {
    consumers,
    connections: overview?.object_totals?.connections,
    defaultQueueTypes:
      vhosts && Object.fromEntries(vhosts.map((one) => [one.name ?? '', defaultQueueTypeOf(one) ?? 'classic'])),
  };
}

/** Like `readUsage`, without the consumers of temporary queues, which often return under another name. */
export async function readLastingUsage(api: ManagementApi, node?: ToolNode): Promise<Usage> {
  const usage = await readUsage(api, node);
  const counts = Object.entries(usage.consumers ?? {});
  if (counts.length === 0) return usage;
  const queues = await listQueues(api, undefined, ['auto_delete', 'exclusive']).catch(asUnknown);
  const lasting = new Set(
    queues?.filter((queue) => !queue.auto_delete && !queue.exclusive && !queue.name?.startsWith('amq.')).map(objectKey),
  );
  return { ...usage, consumers: queues && Object.fromEntries(counts.filter(([queue]) => lasting.has(queue))) };
}
