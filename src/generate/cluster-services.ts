import { getListeners, type Listener } from '../api/overview.js';
import type { Cluster, Node } from '../cluster/cluster.js';
import { memberNames } from '../cluster/members.js';
import { type ProtocolWord, protocolNames, protocolWords } from '../cluster/protocol-words.js';
import { hostOf } from '../config/node-name.js';
import { CheckFailed } from '../errors.js';
import { toldAddress, toldPort } from './told.js';

/** One protocol of the cluster and each node's endpoint for it. */
export interface Service {
  /** `amqp`; `amqp-2` where every node has a second port for it. */
  readonly name: string;
  readonly protocol: ProtocolWord;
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
  const [members, listeners] = [await memberNames(cluster.api), await getListeners(cluster.api)];
  if (listeners.length === 0)
    throw new CheckFailed(`${cluster.name} reports no listeners`, {
      hint: 'Only users with the monitoring or administrator tag can see listeners.',
    });
  // Resolve the name of a node that is known only by address: it is one of the members.
  if (cluster.nodes.some(({ name }) => !name.includes('@'))) await cluster.target();
  const addresses = addressesOf(await cluster.named(members));
  const services = protocolNames.flatMap((protocol) => servicesOf(protocol, members, listeners, addresses));
  return { cluster: cluster.name, members, services };
}

function servicesOf(
  protocol: ProtocolWord,
  members: readonly string[],
  listeners: readonly Listener[],
  addresses: ReadonlyMap<string, string>,
): readonly Service[] {
  const open = new Map(members.map((node) => [node, endpointsOf(node, protocol, listeners)]));
  const most = Math.max(0, ...[...open.values()].map(({ length }) => length));
  return Array.from({ length: most }, (_, at): Service => {
    const ports = [...open.values()].flatMap((endpoints) => endpoints[at]?.port ?? []);
    const port = mostFrequent(ports);
    const isDown = (node: string) => !listeners.some((listener) => listener.node === node);
    // Nodes of one machine cannot have the same port.
    const isAlone = (node: string) => members.filter((other) => hostOf(other) === hostOf(node)).length === 1;
    const isLikeOthers = (node: string) => new Set(ports).size === 1 && isAlone(node);
    const servers = members.flatMap((node): readonly Server[] => {
      const assumed = isDown(node) && isLikeOthers(node);
      const endpoint = open.get(node)?.[at] ?? (assumed ? { port, address: undefined } : undefined);
      if (endpoint === undefined) return [];
      const address = toldAddress(node, endpoint.address ?? addresses.get(node) ?? hostOf(node));
      return [{ node, address, port: endpoint.port, assumed }];
    });
    const leftOut = members.filter((node) => isDown(node) && !isLikeOthers(node));
    return { name: at === 0 ? protocol : `${protocol}-${at + 1}`, protocol, port, servers, leftOut };
  });
}

interface Endpoint {
  readonly port: number;
  /** Set if the listener is bound to a single address. */
  readonly address: string | undefined;
}

/** Returns a node's endpoints for a protocol, lowest port first. Omits loopback listeners. */
function endpointsOf(node: string, protocol: ProtocolWord, listeners: readonly Listener[]): readonly Endpoint[] {
  const byPort = new Map<number, Endpoint>();
  for (const { node: of, protocol: spoken, port: told, ip_address = '' } of listeners) {
    if (of !== node || spoken !== protocolWords[protocol] || told === undefined) continue;
    const port = toldPort(node, told);
    const address = ['', '::', '0.0.0.0'].includes(ip_address) ? undefined : toldAddress(node, ip_address);
    if (address !== undefined && isLoopback(address)) continue;
    const known = byPort.get(port);
    if (known === undefined || (address === undefined && known.address !== undefined))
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

const isLoopback = (address: string): boolean =>
  address === 'localhost' || address === '::1' || /^(::ffff:)?127\./.test(address);

function mostFrequent(ports: readonly number[]): number {
  const count = (port: number) => ports.filter((other) => other === port).length;
  return ports.toSorted((a, b) => count(b) - count(a) || a - b)[0] ?? 0;
}
