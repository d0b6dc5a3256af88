import type { ClusterServices } from './cluster-services.js';
import { formatEndpoint, headerComment } from './file-text.js';
import type { BoundService } from './run-balancer.js';

export interface NginxOptions {
  readonly bindAddress: string;
  readonly maxConnections: number | undefined;
}

/**
 * Generates a `stream` block for the top level of nginx.conf: one upstream and server per service, with TLS
 * passthrough. nginx detects that a node is down when a client's connection fails, and then tries the next node.
 */
export function nginx(topology: ClusterServices, services: readonly BoundService[], options: NginxOptions): string {
  const note = ['Include this file at the top level of nginx.conf, next to http { }; it needs the stream module.'];
  const blocks = services.map((service) => block(service, options)).join('\n');
  return `${headerComment('nginx', topology, services, note)}
stream {
    proxy_connect_timeout 5s;
    proxy_timeout 3h;
    proxy_socket_keepalive on;
    proxy_next_upstream on;

${blocks}}
`;
}

function block({ name, bind, servers }: BoundService, { bindAddress, maxConnections }: NginxOptions): string {
  const limit = maxConnections === undefined ? '' : ` max_conns=${maxConnections}`;
  const address = bindAddress.includes(':') ? `[${bindAddress}]` : bindAddress;
  return `    upstream rabbitmq_${name} {
        zone rabbitmq_${name} 64k;
        least_conn;
${servers.map((server) => `        server ${formatEndpoint(server)} max_fails=2 fail_timeout=10s${limit};\n`).join('')}    }

    server {
        listen ${address}:${bind} so_keepalive=on;
        proxy_pass rabbitmq_${name};
    }
`;
}
