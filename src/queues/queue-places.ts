import { type ManagementApi, path } from '../api/management-api.ts';
import type { Queue } from '../api/queues.ts';
import { expectList } from '../api/shapes.ts';

/** The virtual host of each visible queue, or of each with this name. It serves hints, so it throws TimedOut after 3 s. */
export async function vhostsOfQueues(api: ManagementApi, name?: string): Promise<readonly string[]> {
  const query = { columns: 'vhost,name', disable_stats: true };
  const queues = expectList<Queue>(api, await api.request('GET', path`queues`, { query, deadline: 3000 }));
  return queues.flatMap((queue) => (name === undefined || queue.name === name ? (queue.vhost ?? []) : []));
}
