import { setTimeout as sleep } from 'node:timers/promises';
import {
  type ClientConnection,
  type Connection,
  checkCloseReason,
  inVhost,
  listConnections,
} from '../api/connections.ts';
import { tagHint } from '../api/errors.ts';
import type { ManagementApi } from '../api/management-api.ts';
import { listNodes } from '../api/nodes.ts';
import { hasStatisticsDisabled } from '../api/overview.ts';
import { mapNotFound } from '../api/refusals.ts';
import { listStreamClients, type StreamClient } from '../api/streams.ts';
import { getCurrentUser } from '../api/users.ts';
import { mapSideBySide, requestsAtOnce } from '../async/side-by-side.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { type CloserOptions, connectionCloser } from '../cluster/connection-closer.ts';
import { withPartialProgress } from '../cluster/explain-errors.ts';
import { canSeeAllObjects, ownList } from '../cluster/visibility.ts';
import { Interrupted, NotOverHttp, NotPermitted, type ReportGap } from '../errors.ts';
import { hasFeature } from '../versions/capabilities.ts';

interface PluginListContext {
  readonly cluster: Cluster;
  readonly flags: { readonly vhost: string | undefined };
  readonly reportGap: ReportGap;
}

export interface ConnectionPlugin {
  readonly plugin: string;
  /** The protocol name of the plugin's connections, without a version. */
  readonly protocol: string;
}

/**
 * Lists a plugin's connections. Throws NotOverHttp to fall back to the node tool before 3.13, where the HTTP data
 * differs, or if no node runs the plugin, where rabbitmqctl does not know the command.
 */
export async function listPluginConnections(
  context: PluginListContext,
  { plugin, protocol }: ConnectionPlugin,
  rabbitmq: string,
  fields: readonly string[],
): Promise<readonly Connection[]> {
  if (!hasFeature(rabbitmq, 'plugin_lists_over_http'))
    throw new NotOverHttp('HTTP cannot reproduce the output of this RabbitMQ version');
  const { api } = context.cluster;
  const all = await ownList(
    context,
    'connections',
    listConnections(api, [...new Set([...fields, 'protocol', 'vhost'])]),
  );
  const connections = all.filter((connection) => connection.protocol?.split(/ (?=\d)/)[0] === protocol);
  if (connections.length > 0) return connections.filter(inVhost(context.flags.vhost));
  const nodes = await listNodes(api, ['name', 'enabled_plugins']);
  if (nodes.some((node) => node.enabled_plugins?.includes(plugin))) return [];
  throw new NotOverHttp(`the plugin ${plugin} is disabled`);
}

interface StreamListContext {
  readonly cluster: Pick<Cluster, 'api'>;
  readonly reportGap: ReportGap;
}

/**
 * Lists stream consumers or publishers. Throws NotOverHttp if HTTP cannot, so that the node tool reports a missing
 * virtual host or plugin.
 */
export async function fetchStreamClients(
  context: StreamListContext,
  kind: 'consumers' | 'publishers',
  vhost: string,
  rabbitmq: string,
): Promise<readonly StreamClient[]> {
  if (!hasFeature(rabbitmq, 'plugin_lists_over_http'))
    throw new NotOverHttp('HTTP cannot reproduce the output of this RabbitMQ version');
  const found = mapNotFound(
    listStreamClients(context.cluster.api, kind, vhost),
    (cause) => new NotOverHttp(`HTTP cannot list stream ${kind} in this virtual host`, { cause }),
  );
  return ownList(context, kind, found);
}

export interface CloseConnectionsOptions extends CloserOptions {
  readonly list: () => Promise<readonly ClientConnection[]>;
  readonly signal: AbortSignal;
  /** Delay in ms after each connection. */
  readonly delay?: number;
}

/**
 * Closes client connections and returns their count, including any that closed in the meantime. Throws NotOverHttp if
 * the user cannot see all connections or HTTP cannot carry the explanation. Other errors report how many were closed.
 */
export async function closeConnections(cluster: Cluster, options: CloseConnectionsOptions): Promise<number> {
  const { api } = cluster;
  const { list, rabbitmq, explanation, signal, delay = 0 } = options;
  checkCloseReason(explanation);
  const user = await getCurrentUser(api);
  if (!canSeeAllObjects(user)) throw hiddenConnectionsError(user.name);
  if (await lacksConnectionLookup(api, rabbitmq))
    throw new NotOverHttp(`HTTP cannot close connections in a RabbitMQ ${rabbitmq} cluster without statistics`);
  const connections = await list();
  const closeByName = connectionCloser(cluster, options);
  let closed = 0;
  const close = async ({ name = '' }: ClientConnection): Promise<void> => {
    await closeByName(name);
    closed++;
    if (delay > 0) await sleep(delay, undefined, { signal });
  };
  try {
    await mapSideBySide(connections, close, delay === 0 ? requestsAtOnce : 1);
  } catch (cause) {
    const error = signal.aborted ? new Interrupted('interrupted', { cause }) : cause;
    throw closed === 0
      ? error
      : withPartialProgress(error, `${closed} of ${connections.length} connections were closed.`);
  }
  return closed;
}

async function lacksConnectionLookup(api: ManagementApi, rabbitmq: string): Promise<boolean> {
  if (hasFeature(rabbitmq, 'connection_lookup_across_nodes') || !(await hasStatisticsDisabled(api))) return false;
  return (await listNodes(api, ['name'])).length > 1;
}

function hiddenConnectionsError(name: string): NotOverHttp {
  const message = `HTTP shows user "${name}" only its own connections`;
  return new NotOverHttp(message, { cause: new NotPermitted(message, { hint: tagHint('administrator', name) }) });
}
