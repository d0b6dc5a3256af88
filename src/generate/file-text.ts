import { visible } from '../format/visible.ts';
import type { ClusterServices, Server, Service } from './cluster-services.ts';

/**
 * Builds the header comment that names the file's source and any missing nodes. It has no timestamp, so the output is
 * reproducible.
 */
export function headerComment(
  generator: string,
  { cluster, members }: ClusterServices,
  services: readonly Service[],
  extraLines: readonly string[] = [],
): string {
  const lines = [
    `Created by rabbitctl generate ${generator} for ${cluster}: ${members.join(', ')}`,
    ...describeDownNodes(services, 'at generation time'),
    ...extraLines,
  ];
  return lines.map((line) => `# ${visible(line)}\n`).join('');
}

/** Describes the nodes that are down: one line for those with an assumed port, one for those omitted. */
export function describeDownNodes(services: readonly Service[], when: 'now' | 'at generation time'): readonly string[] {
  const assumed = services.flatMap(({ servers }) => servers.filter((server) => server.assumed).map(({ node }) => node));
  const leftOut = services.flatMap((service) => service.leftOut);
  const line = (nodes: readonly string[], treatment: string) =>
    nodes.length === 0 ? [] : [`Down ${when}, and ${treatment}: ${[...new Set(nodes)].join(', ')}`];
  return [
    ...line(assumed, 'assumed to use the same ports as the other nodes'),
    ...line(leftOut, 'omitted until this file is regenerated, because their ports are unknown'),
  ];
}

/** Returns `mq1` for `rabbit@mq1`, or the full name if nodes share a host. Invalid characters become `-`. */
export function serverName({ node }: Server, all: readonly Server[]): string {
  const host = (name: string) => name.slice(name.indexOf('@') + 1);
  const shared = all.filter((other) => host(other.node) === host(node)).length > 1;
  return (shared ? node : host(node)).replaceAll(/[^A-Za-z0-9_.-]/g, '-');
}

/** `mq1:5672`, `[fe80::1]:5672`. */
export const formatEndpoint = ({ address, port }: Pick<Server, 'address' | 'port'>): string =>
  `${address.includes(':') ? `[${address}]` : address}:${port}`;
