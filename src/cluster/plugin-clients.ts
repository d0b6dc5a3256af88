import { type Connection, listConnections } from '../api/connections.js';
import { listNodes } from '../api/nodes.js';
import { mapNotFound } from '../api/not-found.js';
import { listStreamClients, type StreamClient } from '../api/streams.js';
import { NotOverHttp } from '../errors.js';
import { hasFeature } from './capabilities.js';
import type { Cluster } from './cluster.js';
import { warnIfFiltered } from './visibility.js';

interface PluginListContext {
  readonly cluster: Cluster;
  readonly note: (line: string) => void;
}

export interface ConnectionPlugin {
  readonly plugin: string;
  /** The protocol name of the plugin's connections, without a version. */
  readonly protocol: string;
}

/**
 * Lists a plugin's connections. Throws NotOverHttp to fall back to the node tool before 4.0, where the HTTP data
 * differs, or if no node runs the plugin, where rabbitmqctl does not know the command.
 */
export async function listPluginConnections(
  { cluster: { api }, note }: PluginListContext,
  { plugin, protocol }: ConnectionPlugin,
  rabbitmq: string,
  fields: readonly string[],
): Promise<readonly Connection[]> {
  if (!hasFeature(rabbitmq, 'plugin_lists_over_http'))
    throw new NotOverHttp('HTTP cannot reproduce the output of this RabbitMQ version');
  const all = await warnIfFiltered(api, note, listConnections(api, [...fields, 'protocol']));
  const connections = all.filter((connection) => connection.protocol?.split(/ (?=\d)/)[0] === protocol);
  if (connections.length > 0) return connections;
  const nodes = await listNodes(api, ['name', 'enabled_plugins']);
  if (nodes.some((node) => node.enabled_plugins?.includes(plugin))) return [];
  throw new NotOverHttp(`the plugin ${plugin} is disabled`);
}

interface StreamListContext {
  readonly cluster: Pick<Cluster, 'api'>;
  readonly note: (line: string) => void;
}

/**
 * Lists stream consumers or publishers. Throws NotOverHttp if HTTP cannot, so that the node tool reports a missing
 * virtual host or plugin.
 */
export async function fetchStreamClients(
  { cluster: { api }, note }: StreamListContext,
  kind: 'consumers' | 'publishers',
  vhost: string,
  rabbitmq: string,
): Promise<readonly StreamClient[]> {
  if (!hasFeature(rabbitmq, 'plugin_lists_over_http'))
    throw new NotOverHttp('HTTP cannot reproduce the output of this RabbitMQ version');
  const found = mapNotFound(
    listStreamClients(api, kind, vhost),
    (cause) => new NotOverHttp(`HTTP cannot list stream ${kind} in this virtual host`, { cause }),
  );
  return warnIfFiltered(api, note, found);
}
