import type { Cluster } from '../cluster/cluster.ts';
import { type BalancerProtocol, defaultBalancedProtocols, isPlainHttp } from '../cluster/load-balancer.ts';
import { DataError } from '../errors.ts';
import { type Result, rawText } from '../format/result.ts';
import { type ClusterServices, clusterServices, type Service } from './cluster-services.ts';
import { describeDownNodes, formatEndpoint, headerComment, serverName } from './file-text.ts';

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
  return rawText(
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

export interface HaproxyOptions {
  readonly bindAddress: string;
  readonly maxConnections: number | undefined;
}

/**
 * Generates sections for haproxy.cfg (2.4 and later): one frontend and backend per service, with TLS passthrough. A
 * drained node closes its listeners, so the port check removes it.
 */
export function haproxy(topology: ClusterServices, services: readonly BoundService[], options: HaproxyOptions): string {
  return [
    headerComment('haproxy', topology, services),
    defaults,
    ...services.map((service) => sections(service, options)),
  ].join('\n');
}

/** Idle connections are normal; AMQP heartbeats (60 s) detect dead ones. */
const defaults = `global
    log stderr format raw local0

defaults
    mode tcp
    log global
    option tcplog
    option dontlognull
    option clitcpka
    option srvtcpka
    option redispatch
    retries 2
    timeout connect 5s
    timeout client 3h
    timeout server 3h
    timeout tunnel 3h
    timeout check 5s
    timeout queue 10s
    timeout http-request 30s
`;

function sections(service: BoundService, { bindAddress, maxConnections }: HaproxyOptions): string {
  const { name, bind, protocol, servers } = service;
  const http = isPlainHttp(protocol);
  const path = protocol === 'prometheus' ? '/metrics' : '/';
  const width = Math.max(...servers.map((server) => serverName(server, servers).length));
  return `frontend rabbitmq_${name}
    bind ${bindAddress.includes(':') ? `[${bindAddress}]` : bindAddress}:${bind}
${maxConnections === undefined ? '' : `    maxconn ${maxConnections}\n`}${http ? '    mode http\n    option httplog\n' : ''}    default_backend rabbitmq_${name}

backend rabbitmq_${name}
    balance leastconn
${http ? `    mode http\n    option httpchk GET ${path}\n` : ''}    default-server init-addr last,libc,none inter 5s fastinter 1s rise 2 fall 3 on-marked-down shutdown-sessions
${servers.map((server) => `    server ${serverName(server, servers).padEnd(width)} ${formatEndpoint(server)} check\n`).join('')}`;
}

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
