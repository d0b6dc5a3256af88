import { collectItems, mapBatches } from '../async/items.ts';
import { Unavailable } from '../errors.ts';
import { objectKey } from '../text/object-key.ts';
import type { ManagementApi } from './management-api.ts';
import { getOverview } from './overview.ts';
import { bindingItems } from './topology.ts';

interface Named {
  readonly vhost?: string;
  readonly name?: string;
}

/**
 * Whether `management.enable_queue_totals` is on. A list without statistics then omits each queue whose leader is down,
 * whatever the query says (3.13.7 to 4.3.6). Throws API errors.
 */
export const hasQueueTotals = async (api: ManagementApi): Promise<boolean> =>
  (await getOverview(api, ['enable_queue_totals'])).enable_queue_totals === true;

export class QueueUnlisted extends Unavailable {
  constructor({ vhost, name }: Named) {
    super(
      `queue ${name} in vhost "${vhost}" is down, and the HTTP API cannot describe such a queue while management.enable_queue_totals is on`,
      {
        reached: true,
        hint: 'Start its node, or turn that setting off.',
      },
    );
  }
}

/** Calls `list`, and names the queues that it lacks although they exist before and after it. Throws API errors. */
export async function findUnlisted<Listed extends Named>(
  api: ManagementApi,
  vhost: string | undefined,
  list: () => Promise<readonly Listed[]>,
): Promise<{ readonly listed: readonly Listed[]; readonly unlisted: readonly Required<Named>[] }> {
  const missing = new Set((await existingQueues(api, vhost)).map(objectKey));
  const listed = await list();
  for (const queue of listed) missing.delete(objectKey(queue));
  const after = missing.size === 0 ? [] : await existingQueues(api, vhost);
  return { listed, unlisted: after.filter((queue) => missing.has(objectKey(queue))) };
}

/** Every queue has a binding from the default exchange. */
export const existingQueues = (api: ManagementApi, vhost: string | undefined) =>
  collectItems(
    mapBatches(bindingItems(api, vhost, ['source', 'destination']), (bindings) =>
      bindings.flatMap(({ source, vhost = '', destination: name = '' }) => (source === '' ? [{ vhost, name }] : [])),
    ),
  );
