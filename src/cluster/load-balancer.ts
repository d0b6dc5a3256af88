import type { ManagementApi } from '../api/management-api.ts';
import { getOverview, identityColumns, type Overview } from '../api/overview.ts';
import { hostOf, isLocalhost, shortHost } from '../config/addresses.ts';
import { TimedOut, Unavailable } from '../errors.ts';
import type { Cluster } from './cluster.ts';

/** As many as the client has connections, because a TCP balancer chooses a node for each connection. */
const probes = 8;

/**
 * Returns the nodes that answer at one address, each with its versions. More than one means a load balancer. A probe
 * without an answer names no node; other errors are thrown.
 */
export async function nodesBehind(address: ManagementApi): Promise<ReadonlyMap<string, Overview>> {
  const probe = async () => {
    try {
      const overview = await getOverview(address, [...identityColumns, 'product_name', 'product_version']);
      return overview.node === undefined ? [] : [[overview.node, overview] as const];
    } catch (error) {
      if (error instanceof Unavailable || error instanceof TimedOut) return [];
      throw error;
    }
  };
  return new Map((await Promise.all(Array.from({ length: probes }, probe))).flat());
}

/** Returns the URL that stands for the whole cluster: one without a node name, or one for all nodes. Call it before names are learned. */
export function addressOfCluster({ nodes }: Cluster): ManagementApi | undefined {
  const [first] = nodes;
  if (first === undefined || !first.name.includes('@')) return first?.address;
  // Nodes on this machine and tunnels share a URL without any balancer.
  if (isLocalhost(new URL(first.address.url).hostname)) return undefined;
  const isShared = nodes.every(({ name, address }) => address.url === first.address.url && !isAddressOf(address, name));
  return nodes.length > 1 && isShared ? first.address : undefined;
}

/** True if the URL names the machine of this node. */
export const isAddressOf = ({ url }: ManagementApi, node: string): boolean =>
  shortHost(new URL(url).hostname) === shortHost(hostOf(node));

/** Maps command-line protocol names to the HTTP API's listener protocols. */
export const listenerProtocols = {
  amqp: 'amqp',
  amqps: 'amqp/ssl',
  mqtt: 'mqtt',
  mqtts: 'mqtt/ssl',
  stomp: 'stomp',
  stomps: 'stomp/ssl',
  stream: 'stream',
  streams: 'stream/ssl',
  'web-mqtt': 'http/web-mqtt',
  'web-mqtts': 'https/web-mqtt',
  'web-stomp': 'http/web-stomp',
  'web-stomps': 'https/web-stomp',
  'web-amqp': 'http/web-amqp',
  'web-amqps': 'https/web-amqp',
  management: 'http',
  'management-tls': 'https',
  prometheus: 'http/prometheus',
  'prometheus-tls': 'https/prometheus',
} as const;

export type BalancerProtocol = keyof typeof listenerProtocols;
export const protocolNames = Object.keys(listenerProtocols) as readonly BalancerProtocol[];

/**
 * Protocols balanced by default: the client protocols. The management API is exposed only on request, and metrics are
 * per node and must not be balanced.
 */
export const defaultBalancedProtocols: readonly BalancerProtocol[] = protocolNames.filter(
  (name) => !/^(management|prometheus)/.test(name),
);

/** True for plain HTTP protocols, which allow HTTP health checks. */
export const isPlainHttp = (protocol: BalancerProtocol): boolean =>
  protocol === 'management' || protocol === 'prometheus';
