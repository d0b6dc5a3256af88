import { listConnections } from '../api/connections.ts';
import type { ManagementApi } from '../api/management-api.ts';
import { listNodes } from '../api/nodes.ts';
import type { Overview } from '../api/overview.ts';
import { asRecord } from '../api/shapes.ts';
import { systemClock } from '../async/clock.ts';
import { asUnknown } from '../errors.ts';

/** In ms. The statistics list a new connection within about 5 s. */
const [pause, patience] = [1000, 12_000];

/**
 * Whether an AMQP connection has reached the cluster of the HTTP API. Until someone sets a cluster name, each member
 * reports its own name, with the full name of its machine (rabbit_nodes:cluster_name_default).
 */
export async function isSameCluster(
  api: ManagementApi,
  { node = '', cluster_name: overHttp }: Overview,
  { clusterName: overAmqp, id }: { readonly clusterName: string | undefined; readonly id: string },
  signal?: AbortSignal,
): Promise<boolean> {
  if (overHttp === undefined || overAmqp === overHttp) return true;
  if (!overHttp.includes('@') || !overAmqp?.includes('@')) return false;
  if (`${overHttp}.`.startsWith(`${node}.`)) {
    const domain = overHttp.slice(node.length);
    const members = await listNodes(api, ['name']).catch(asUnknown);
    if (members?.some(({ name }) => `${name}${domain}` === overAmqp)) return true;
  }
  // A node's name may differ from its machine's, and not every user sees the members. But users see their connections.
  return listsConnection(api, id, signal);
}

/** Whether the statistics come to list the connection with this id. Unlike a name, that is proof. */
export async function listsConnection(api: ManagementApi, id: string, signal?: AbortSignal): Promise<boolean> {
  for (let waited = 0; waited < patience; waited += pause) {
    await systemClock.sleep(pause, signal);
    const connections = await listConnections(api, ['client_properties.rabbitctl_id']);
    if (connections.some(({ client_properties: given }) => asRecord(given).rabbitctl_id === id)) return true;
  }
  return false;
}
