import type { BalancerProtocol } from '../cluster/protocol-words.js';
import { DataError } from '../errors.js';
import type { ClusterServices, Service } from './cluster-services.js';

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
    usual,
    ports,
  }: {
    readonly protocols: readonly BalancerProtocol[] | undefined;
    readonly usual: readonly BalancerProtocol[];
    readonly ports: Readonly<Record<string, number>>;
  },
): readonly BoundService[] {
  const names = services.map(({ protocol }) => protocol);
  const missing = protocols?.find((protocol) => !names.includes(protocol));
  if (missing !== undefined)
    throw new DataError(`no node of ${cluster} listens for ${missing}`, {
      hint: `Available protocols: ${[...new Set(names)].join(', ')}.`,
    });
  const chosen = services.filter(({ protocol }) => (protocols ?? usual).includes(protocol));
  if (chosen.length === 0) throw new DataError(`no node of ${cluster} listens for ${usual.join(', ')}`);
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
