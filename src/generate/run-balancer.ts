import type { Cluster } from '../cluster/cluster.js';
import { type BalancerProtocol, defaultBalancedProtocols } from '../cluster/protocol-words.js';
import type { Result } from '../format/result.js';
import { type BoundService, selectServices } from './chosen-services.js';
import { type ClusterServices, clusterServices } from './cluster-services.js';
import { fileResult } from './file-result.js';
import { describeDownNodes } from './file-text.js';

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
    usual: defaultBalancedProtocols,
    ports: flags.port,
  });
  for (const line of describeDownNodes(services, 'now')) note(line);
  return fileResult(
    render(topology, services, { bindAddress: flags['bind-address'], maxConnections: flags['max-connections'] }),
  );
}
