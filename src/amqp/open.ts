import { randomUUID } from 'node:crypto';
import type { Duplex } from 'node:stream';
import { type ApiSettings, type Endpoint, endpointFromUrl, hostAndPort, parseEndpoint } from '../api/api-settings.ts';
import { AccessRefused, ApiUnavailable, ownPermissionsHint } from '../api/errors.ts';
import {
  getListeners,
  getOverview,
  hasStatisticsDisabled,
  isTcp,
  type Listener,
  listenerPlace,
} from '../api/overview.ts';
import { getCurrentUser, setsOwnPermissions } from '../api/users.ts';
import type { Cluster, Node } from '../cluster/cluster.ts';
import { asUnknown, ConfigError, Defect, Unavailable, UsageError } from '../errors.ts';
import { hideLogin } from '../text/hide-secrets.ts';
import { isSameCluster, listsConnection } from './same-cluster.ts';
import { AmqpSession, refusedVhostCauses, type SessionOptions } from './session.ts';

export interface AmqpOptions extends SessionOptions {
  /** `amqp://HOST:PORT` or `amqps://HOST:PORT`, from --amqp-url. By default, the node that answers HTTP. */
  readonly url?: string | undefined;
  /** The nodes that can serve the connection, if not all can. */
  readonly nodes?: readonly string[] | undefined;
  /** The only node to try, without failover. */
  readonly through?: Node | undefined;
  /** Replaces the login of the HTTP API. */
  readonly login?: { readonly username: string; readonly password: string };
  /** The user has not asked for AMQP, so the login goes only to a broker with the cluster name of the HTTP API. */
  readonly isUnasked?: boolean;
}

const addressHint = 'Give the address of the AMQP listener with --amqp-url, or connect through SSH with --tunnel.';

/**
 * Opens an AMQP connection with the login, TLS settings and SSH tunnel of the cluster's HTTP API. The caller closes it.
 * Throws Unavailable, NotPermitted, ConfigError, UsageError (`url`) and the errors of the API.
 */
export async function openAmqp(cluster: Cluster, options: AmqpOptions): Promise<AmqpSession> {
  const { overview, settings, endpoint } = await findListener(cluster, options);
  // RabbitMQ takes a token as the password, and ignores the user name.
  const login = options.login ?? {
    username: settings.username,
    password: await (settings.token ?? settings.password)(),
  };
  const socket = await connect(endpoint, settings, options.signal);
  const id = randomUUID();
  const clusterName = options.isUnasked ? (overview.cluster_name ?? '') : undefined;
  const session = await AmqpSession.open(socket, hostAndPort(endpoint), login, { ...options, id, clusterName }).catch(
    async (error: unknown) => {
      if (!(error instanceof AccessRefused) || error.username !== settings.username) throw error;
      if (!setsOwnPermissions(await getCurrentUser(cluster.api).catch(asUnknown))) throw error;
      throw Object.assign(error, {
        hint: `${refusedVhostCauses}\n${ownPermissionsHint(login.username, options.vhost)}`,
      });
    },
  );
  let isRight = false;
  try {
    // With forwarded ports, the port that a node reports may lead to another broker.
    const fits = await isSameCluster(cluster.api, overview, { clusterName: session.clusterName, id }, options.signal);
    if (fits && cluster.isDetoured && options.url === undefined)
      await requireProof(cluster, hostAndPort(endpoint), id, options.signal);
    isRight = fits;
  } finally {
    if (!isRight) await session.close();
  }
  if (isRight) return session;
  throw new ConfigError(
    `AMQP at ${hostAndPort(endpoint)} belongs to the cluster "${session.clusterName}", but the HTTP API to "${overview.cluster_name}"`,
    { hint: `${addressHint}\nIf both are members of one cluster, give it a name with set_cluster_name.` },
  );
}

const provenAddresses = new WeakMap<Cluster, Set<string>>();

/** A tunnel forwards only the HTTP port, and the broker at the AMQP port may have an equal name. Throws ConfigError. */
async function requireProof(cluster: Cluster, address: string, id: string, signal?: AbortSignal): Promise<void> {
  const proven = provenAddresses.get(cluster) ?? new Set();
  if (proven.has(address) || (await hasStatisticsDisabled(cluster.api))) return;
  if (!(await listsConnection(cluster.api, id, signal)))
    throw new ConfigError(`AMQP at ${address} does not lead to the cluster ${cluster.name}, so nothing was sent`, {
      hint: `rabbitctl took the host name from ${cluster.api.url}, which an environment variable sets.\n${addressHint}`,
    });
  provenAddresses.set(cluster, proven.add(address));
}

/** Connects to the listener that `openAmqp` would use, without a login. Throws like `openAmqp`. */
export async function reachAmqp(cluster: Cluster, url: string | undefined, signal?: AbortSignal): Promise<void> {
  const { settings, endpoint } = await findListener(cluster, { url, warn: () => {} });
  (await connect(endpoint, settings, signal)).destroy();
}

async function findListener(cluster: Cluster, options: Pick<AmqpOptions, 'url' | 'nodes' | 'through' | 'warn'>) {
  const { url, nodes = [], through, warn } = options;
  const { api } = through ?? cluster;
  const overview = await getOverview(api, ['node', 'cluster_name']);
  const stays = url !== undefined || nodes.length === 0 || nodes.includes(overview.node ?? '');
  const [other] = stays ? [] : await cluster.named(nodes.slice(0, 1));
  if (other) warn(`${overview.node} has no running replica: using ${other.name} instead`);
  const settings = await (through ?? other ?? (await cluster.answering())).apiSettings?.();
  if (settings === undefined) throw new Defect(`${cluster.name} has no connection settings`);
  const endpoint =
    url === undefined
      ? chooseEndpoint(settings, other?.name ?? overview.node, await getListeners(api))
      : parseAmqpUrl(url);
  return { overview, settings, endpoint };
}

/** Picks the node's AMQP listener, or the usual port if the user may not see the listeners. Throws ConfigError. */
export function chooseEndpoint(
  settings: Pick<ApiSettings, 'url' | 'connect'>,
  node: string | undefined,
  listeners: readonly Listener[],
): Endpoint {
  const api = parseEndpoint(settings.url);
  const own = listeners.filter((listener) => listener.node === node);
  if (own.length === 0) return amqpEndpoint(api.host, api.secure);
  const portOf = (protocol: string) => own.find((listener) => listener.protocol === protocol && isTcp(listener))?.port;
  const [plain, tls] = [portOf('amqp'), portOf('amqp/ssl')];
  if (tls !== undefined && (api.secure || plain === undefined)) return amqpEndpoint(api.host, true, tls);
  const other = own.find(({ protocol }) => protocol === 'amqp' || protocol === 'amqp/ssl');
  if (plain === undefined && other !== undefined)
    throw new ConfigError(`${node} accepts AMQP only on ${listenerPlace(other)}, but rabbitctl needs a TCP port`, {
      hint: 'Choose another node with -n, or add a port to its rabbitmq.conf: listeners.tcp.default = 5672',
    });
  if (plain === undefined)
    throw new ConfigError(`${node} has no AMQP listener`, {
      hint: 'A node in maintenance mode accepts no clients. Choose another node with -n.',
    });
  const endpoint = amqpEndpoint(api.host, false, plain);
  if (!api.secure || settings.connect !== undefined) return endpoint;
  throw new ConfigError(`the HTTP API uses TLS, but ${node} offers AMQP only without TLS`, {
    hint: `Connect through SSH with --tunnel, or send the password and the messages unencrypted with --amqp-url ${endpoint.origin}`,
  });
}

/** Parses the value of --amqp-url. Throws UsageError, whose message never includes a password. */
export function parseAmqpUrl(text: string): Endpoint {
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (url === undefined || !/^amqps?:\/\/[^/@?#]+\/?$/.test(text))
    throw new UsageError(`--amqp-url takes amqp://HOST:PORT or amqps://HOST:PORT, not "${hideLogin(text)}"`, {
      hint: 'The login is that of the HTTP API, and -p names the virtual host.',
    });
  return amqpEndpoint(endpointFromUrl(url).host, url.protocol === 'amqps:', Number(url.port) || undefined);
}

function amqpEndpoint(host: string, secure: boolean, port = secure ? 5671 : 5672): Endpoint {
  const endpoint = { host, secure, port, origin: '', prefix: '' };
  return { ...endpoint, origin: `${secure ? 'amqps' : 'amqp'}://${hostAndPort(endpoint)}` };
}

async function connect(endpoint: Endpoint, settings: ApiSettings, signal: AbortSignal | undefined): Promise<Duplex> {
  const { proxy: _onlyForHttp, ...direct } = settings;
  const { createConnector } = await import('../api/connector.ts');
  try {
    return await createConnector(endpoint, { ...direct, isHttp: false }, signal ?? new AbortController().signal)();
  } catch (cause) {
    if (!(cause instanceof ApiUnavailable)) throw cause;
    // The connector's hints about certificates apply to AMQP too. Its other hints are about HTTP.
    const hint = cause.why === 'tls' && cause.hint !== undefined ? cause.hint : addressHint;
    const problem = cause.why === 'not-management' ? `another service answers at ${endpoint.origin}` : cause.message;
    throw new Unavailable(`no AMQP connection: ${problem}`, { hint, cause });
  }
}
