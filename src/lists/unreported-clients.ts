// The lists of clients come from the statistics, which lack what is new, and all clients of a node that does not report.

import { type Connection, inVhost, listClientConnections } from '../api/connections.ts';
import type { ManagementApi } from '../api/management-api.ts';
import { listNodes } from '../api/nodes.ts';
import { getListeners, hasStatisticsDisabled } from '../api/overview.ts';
import { getCurrentUser } from '../api/users.ts';
import type { Items } from '../async/items.ts';
import type { Context } from '../cli/declaration/context.ts';
import { invokedTool } from '../cli/process/program.ts';
import { canSeeAllObjects } from '../cluster/visibility.ts';
import { asUnknown, NotOverHttp, Unavailable } from '../errors.ts';
import { hasFeature } from '../versions/capabilities.ts';

type ListContext = Pick<Context<unknown, unknown>, 'cluster' | 'reportGap' | 'version'>;

/**
 * Passes the connections through, which need `name` and `node`. Then adds the AMQP connections that only the server's
 * tracking knows. They have a user, a virtual host, a node and addresses.
 */
export async function* withTrackedConnections(
  { cluster: { api }, reportGap }: ListContext,
  sampled: Items<Connection>,
): Items<Connection> {
  const listed = new Set<string>();
  for await (const batch of sampled) {
    for (const { node, name } of batch) listed.add(`${node} ${name}`);
    yield batch;
  }
  yield await unlistedConnections(api, listed).catch((cause: Error) => {
    asUnknown(cause);
    reportGap(new Unavailable(`this list may lack new connections: ${cause.message}`, { cause }));
    return [];
  });
}

async function unlistedConnections(api: ManagementApi, listed: ReadonlySet<string>): Promise<readonly Connection[]> {
  const unlisted = (await listClientConnections(api)).filter(({ node, name }) => !listed.has(`${node} ${name}`));
  if (unlisted.length === 0) return [];
  // The tracking has no protocol, but the port shows it.
  const others = (await getListeners(api)).filter(({ protocol = '' }) => !protocol.includes('amqp'));
  return unlisted.flatMap((one) => {
    const [, peer_host, peerPort, host = '', port] = addresses.exec(one.name ?? '') ?? [];
    // A client inside a node, such as a shovel, has no address.
    if (peer_host === undefined || others.some((other) => other.node === one.node && other.port === Number(port)))
      return [];
    return { ...one, peer_host, peer_port: Number(peerPort), host, port: Number(port), isOnlyTracked: true };
  });
}

/** `10.0.0.1:51234 -> 10.0.0.2:5672`, or `[::1]:51234 -> [::1]:5672`. */
const addresses = /^\[?(.*?)\]?:(\d+) -> \[?(.*?)\]?:(\d+)$/;

/**
 * Awaits a list, and reports the running nodes whose `objects` it may lack because they keep no statistics. Through a link
 * it throws NotOverHttp instead, because the node tool would list them, and so it does if the answering node keeps none.
 */
export async function checkingReports<List>(
  { cluster: { api }, reportGap, version }: ListContext,
  objects: 'connections' | 'channels' | 'consumers',
  vhost: string | undefined,
  list: Promise<List>,
): Promise<List> {
  const items = await list;
  // Any other user has already been told that the list is incomplete.
  if (!canSeeAllObjects(await getCurrentUser(api))) return items;
  const nodes = await listNodes(api, ['name', 'running', 'mem_used']);
  let silent = nodes.flatMap(({ name, running, mem_used }) => (running && mem_used === undefined ? [name] : []));
  // A consumer may be reported by the node of its queue, so a node without connections matters too.
  const isTracked = silent.length > 0 && objects !== 'consumers';
  if (isTracked && hasFeature((await version()).rabbitmq, 'connections_listed_at_once')) {
    // `withTrackedConnections` completes that list.
    if (objects === 'connections') return items;
    const withClients = new Set((await listClientConnections(api)).filter(inVhost(vhost)).map(({ node }) => node));
    silent = silent.filter((name) => withClients.has(name));
  }
  if (silent.length === 0) return items;
  if (await hasStatisticsDisabled(api))
    throw new NotOverHttp(`this node has statistics disabled, so HTTP may not list all ${objects}`);
  const problem = `this list may lack ${objects} on ${silent.join(' and ')}, from which the HTTP API gets no statistics`;
  if (invokedTool() !== undefined) throw new NotOverHttp(problem);
  const remedy = objects === 'consumers' ? 'With the column channel_pid' : 'With the column pid and without -p';
  const hint = `Unless that node has just started, check that the plugin rabbitmq_management_agent runs there, and that management_agent.disable_metrics_collector is off. ${remedy}, the node tool answers and lists them all.`;
  reportGap(new Unavailable(problem, { hint }));
  return items;
}
