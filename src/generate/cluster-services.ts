import { getListeners, hasStatisticsDisabled, isUnixSocket, type Listener } from '../api/overview.ts';
import type { Cluster, Node } from '../cluster/cluster.ts';
import { memberNames } from '../cluster/discovery.ts';
import { type BalancerProtocol, listenerProtocols, protocolNames } from '../cluster/load-balancer.ts';
import { hostOf, isLoopback } from '../config/addresses.ts';
import { CheckFailed, CliError, DataError, Interrupted } from '../errors.ts';
import { clusterListenersByTool } from '../status/node-figures.ts';

/** One protocol of the cluster and each node's endpoint for it. */
export interface Service {
  /** `amqp`; `amqp-2` where every node has a second port for it. */
  readonly name: string;
  readonly protocol: BalancerProtocol;
  /** The port that most nodes use. */
  readonly port: number;
  readonly servers: readonly Server[];
  /** Nodes that are down and whose port cannot be inferred from the others. */
  readonly leftOut: readonly string[];
}

export interface Server {
  readonly node: string;
  /** A host name, or an address without brackets. */
  readonly address: string;
  readonly port: number;
  /** True if the node is down and is assumed to use the same port as all others. */
  readonly assumed: boolean;
}

/** The listeners of a cluster's running nodes, as reported by one of them. */
export interface ClusterServices {
  readonly cluster: string;
  readonly members: readonly string[];
  readonly services: readonly Service[];
}

/**
 * Fetches members and listeners. A node's address is its API host or, if several nodes share that, the host in its
 * name. Throws CheckFailed if no listeners are reported, DataError for an invalid address or port, and API errors.
 */
export async function clusterServices(cluster: Cluster): Promise<ClusterServices> {
  const [members, listeners] = [await memberNames(cluster.api), await clusterListeners(cluster)];
  // Resolve the name of a node that is known only by address: it is one of the members.
  if (cluster.nodes.some(({ name }) => !name.includes('@'))) await cluster.target();
  const addresses = addressesOf(await cluster.named(members));
  const services = protocolNames.flatMap((protocol) => servicesOf(protocol, members, listeners, addresses));
  return { cluster: cluster.name, members, services };
}

async function clusterListeners(cluster: Cluster): Promise<readonly Listener[]> {
  const listeners = await getListeners(cluster.api);
  if (listeners.length > 0) return listeners;
  if (!(await hasStatisticsDisabled(cluster.api)))
    throw new CheckFailed(`${cluster.name} reports no listeners`, {
      hint: 'Only users with the monitoring or administrator tag can see listeners.',
    });
  try {
    return await clusterListenersByTool(await cluster.answering());
  } catch (cause) {
    if (!(cause instanceof CliError) || cause instanceof Interrupted) throw cause;
    throw new CheckFailed(`${cluster.name} reports no listeners over HTTP, because its management statistics are off`, {
      hint: `The node tool could not list them either: ${cause.message}\nAllow SSH to one node, or turn the statistics on.`,
      cause,
    });
  }
}

function servicesOf(
  protocol: BalancerProtocol,
  members: readonly string[],
  listeners: readonly Listener[],
  addresses: ReadonlyMap<string, string>,
): readonly Service[] {
  const endpointsByNode = new Map(members.map((node) => [node, endpointsOf(node, protocol, listeners)]));
  const maxEndpoints = Math.max(0, ...[...endpointsByNode.values()].map(({ length }) => length));
  return Array.from({ length: maxEndpoints }, (_, index): Service => {
    const ports = [...endpointsByNode.values()].flatMap((endpoints) => endpoints[index]?.port ?? []);
    const port = mostFrequent(ports);
    const isDown = (node: string) => !listeners.some((listener) => listener.node === node);
    // Nodes of one machine cannot have the same port.
    const isAloneOnHost = (node: string) => members.filter((other) => hostOf(other) === hostOf(node)).length === 1;
    const canAssumePort = (node: string) => new Set(ports).size === 1 && isAloneOnHost(node);
    const servers = members.flatMap((node): readonly Server[] => {
      const assumed = isDown(node) && canAssumePort(node);
      const endpoint = endpointsByNode.get(node)?.[index] ?? (assumed ? { port, address: undefined } : undefined);
      if (endpoint === undefined) return [];
      const address = validateAddress(node, endpoint.address ?? addresses.get(node) ?? hostOf(node));
      return [{ node, address, port: endpoint.port, assumed }];
    });
    const leftOut = members.filter((node) => isDown(node) && !canAssumePort(node));
    return { name: index === 0 ? protocol : `${protocol}-${index + 1}`, protocol, port, servers, leftOut };
  });
}

interface Endpoint {
  readonly port: number;
  /** Set if the listener is bound to a single address. */
  readonly address: string | undefined;
}

/** Returns a node's endpoints for a protocol, lowest port first. Omits what only its machine can reach: loopback and sockets. */
function endpointsOf(node: string, protocol: BalancerProtocol, listeners: readonly Listener[]): readonly Endpoint[] {
  const byPort = new Map<number, Endpoint>();
  for (const listener of listeners) {
    if (listener.node !== node || listener.protocol !== listenerProtocols[protocol] || isUnixSocket(listener)) continue;
    const { ip_address = '' } = listener;
    const port = validatePort(node, listener.port);
    const address = ['', '::', '0.0.0.0'].includes(ip_address) ? undefined : validateAddress(node, ip_address);
    if (address !== undefined && isLoopback(address)) continue;
    const existing = byPort.get(port);
    if (existing === undefined || (address === undefined && existing.address !== undefined))
      byPort.set(port, { port, address });
  }
  return [...byPort.values()].toSorted((a, b) => a.port - b.port);
}

/** Maps nodes to their API hosts. Omits shared hosts, which are a load balancer, a tunnel endpoint or this machine. */
function addressesOf(nodes: readonly Node[]): ReadonlyMap<string, string> {
  const hosts = nodes.map(({ name, api }) => ({ name, host: new URL(api.url).hostname.replaceAll(/[[\]]/g, '') }));
  return new Map(
    hosts
      .filter(({ host }) => !isLoopback(host) && hosts.filter((other) => other.host === host).length === 1)
      .map(({ name, host }) => [name, host]),
  );
}

function mostFrequent(ports: readonly number[]): number {
  const count = (port: number) => ports.filter((other) => other === port).length;
  return ports.toSorted((a, b) => count(b) - count(a) || a - b)[0] ?? 0;
}

/**
 * Validates an address from a node's response or name. It goes into files that root loads, so characters that could end
 * a line or directive are refused. Throws DataError.
 */
function validateAddress(node: string, address: unknown): string {
  if (typeof address === 'string' && /^[A-Za-z0-9._:%-]+$/.test(address)) return address;
  throw invalidListenerError(node, 'address', address);
}

/** Validates a port from a node's response. Throws DataError. */
function validatePort(node: string, port: unknown): number {
  if (Number.isInteger(port) && Number(port) >= 1 && Number(port) <= 65_535) return Number(port);
  throw invalidListenerError(node, 'port', port);
}

const invalidListenerError = (node: string, field: string, value: unknown): DataError =>
  new DataError(`${node} reports an invalid listener ${field}: ${JSON.stringify(value)}`, {
    node,
    hint: 'RabbitMQ never reports such a value: check which server answers at the HTTP API address. Nothing was generated.',
  });
