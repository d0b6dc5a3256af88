import type { Cluster } from '../cluster/cluster.js';
import { type BalancerProtocol, defaultBalancedProtocols } from '../cluster/load-balancer.js';
import { DataError } from '../errors.js';
import type { Result } from '../format/result.js';
import { type ClusterServices, clusterServices, type Service } from './cluster-services.js';
import { describeDownNodes, fileResult } from './file-text.js';

export interface BalancerContext {
  readonly cluster: Cluster;
  readonly flags: {
    readonly protocols: readonly BalancerProtocol[] | undefined;
    readonly 'bind-address': string;
    readonly port: Readonly<Record<string, number>>;
    readonly 'max-connections': number | undefined;
  };
  note(line: string): void;
}

type BalancerRenderer = (
  topology: ClusterServices,
  services: readonly BoundService[],
  options: { readonly bindAddress: string; readonly maxConnections: number | undefined },
) => string;

/**
 * Generates a load balancer configuration for the current cluster. Throws the errors of `clusterServices` and
 * `selectServices`.
 */
export async function runBalancer(
  { cluster, flags, note }: BalancerContext,
  render: BalancerRenderer,
): Promise<Result> {
  const topology = await clusterServices(cluster);
  const services = selectServices(topology, {
    protocols: flags.protocols,
    defaultProtocols: defaultBalancedProtocols,
    ports: flags.port,
  });
  for (const line of describeDownNodes(services, 'now')) note(line);
  return fileResult(
    render(topology, services, { bindAddress: flags['bind-address'], maxConnections: flags['max-connections'] }),
  );
}

/** A service with the port that the balancer opens for it. */
export interface BoundService extends Service {
  readonly bind: number;
}

/**
 * Selects the services for the requested protocols. Throws DataError if no node listens for an explicitly named
 * protocol, or if two services would share a port.
 */
export function selectServices(
  { services, cluster }: ClusterServices,
  {
    protocols,
    defaultProtocols,
    ports,
  }: {
    readonly protocols: readonly BalancerProtocol[] | undefined;
    readonly defaultProtocols: readonly BalancerProtocol[];
    readonly ports: Readonly<Record<string, number>>;
  },
): readonly BoundService[] {
  const names = services.map(({ protocol }) => protocol);
  const missing = protocols?.find((protocol) => !names.includes(protocol));
  if (missing !== undefined)
    throw new DataError(`no node of ${cluster} listens for ${missing}`, {
      hint: `Available protocols: ${[...new Set(names)].join(', ')}.`,
    });
  const chosen = services.filter(({ protocol }) => (protocols ?? defaultProtocols).includes(protocol));
  if (chosen.length === 0) throw new DataError(`no node of ${cluster} listens for ${defaultProtocols.join(', ')}`);
  const unknown = Object.keys(ports).find((name) => !chosen.some((service) => service.name === name));
  if (unknown !== undefined)
    throw new DataError(`--port: ${unknown} is not a load-balanced service`, {
      hint: `Services: ${chosen.map(({ name }) => name).join(', ')}.`,
    });
  const bound = chosen.map((service) => ({ ...service, bind: ports[service.name] ?? service.port }));
  const conflict = bound.find(({ bind }, at) => bound.findIndex((other) => other.bind === bind) < at);
  if (conflict !== undefined)
    throw new DataError(`port ${conflict.bind} for ${conflict.name} is already used by another service`, {
      hint: `Choose a different port: --port ${conflict.name}=PORT`,
    });
  return bound;
}
