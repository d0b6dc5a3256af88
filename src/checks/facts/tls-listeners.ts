import { parseEndpoint } from '../../api/api-settings.ts';
import { healthCheckIfSupported } from '../../api/health.ts';
import { path } from '../../api/management-api.ts';
import { isTcp, type Listener, listenerPlace } from '../../api/overview.ts';
import type { ServedCertificate } from '../../api/served-certificates.ts';
import { listenersViaTool } from '../../cluster/discovery.ts';
import { isLoopback } from '../../config/addresses.ts';
import { CheckFailed, Defect } from '../../errors.ts';
import { usesContainers } from '../../text/advice.ts';
import { askEach } from './node-queries.ts';
import type { AnsweringNode } from './snapshot.ts';

export interface ReachedListener {
  readonly port: number;
  /** `5671 (amqp/ssl)`. */
  readonly label: string;
  readonly chain: readonly ServedCertificate[];
}

/** A listener that accepts a connection, but shows no certificate. */
export interface BrokenListener {
  readonly port: number;
  readonly label: string;
  readonly isHttps: boolean;
  /** It serves the other nodes, with the options of the Erlang distribution. */
  readonly isDistribution?: boolean;
  readonly reason: string;
  /** It is silent, or dislikes the versions or ciphers on offer. So it may be busy, or work for other clients. */
  readonly mayServeOthers: boolean;
}

type Member = Pick<AnsweringNode, 'name' | 'node' | 'overview'>;

export interface Handshakes {
  readonly reached: readonly ReachedListener[];
  readonly broken: readonly BrokenListener[];
  /** Why the other listeners were not checked. */
  readonly gaps: readonly string[];
}

/** Shakes hands with each TLS listener of a node, at the host of its API or through its tunnel. Throws no CliError but Interrupted. */
export async function reachTlsListeners(member: Member): Promise<Handshakes> {
  const { found: listeners, unchecked: unlisted } = await askEach([member], listenersOf);
  const byPlace = new Map(listeners.filter(({ protocol }) => isTls(protocol)).map((one) => [listenerPlace(one), one]));
  const { found, unchecked } = await askEach([...byPlace.values()], async (one) => [
    await reach(member, one, listeners),
  ]);
  return {
    reached: found.filter((one) => 'chain' in one),
    broken: found.filter((one) => 'reason' in one),
    gaps: [
      ...unlisted.map(({ error }) => `its TLS listeners are unknown: ${error.message}`),
      ...unchecked.map(
        ({ node: one, error }) => `no TLS handshake with ${listenerPlace(one)} (${one.protocol}): ${error.message}`,
      ),
    ],
  };
}

const isTls = (protocol: unknown): boolean => /^https|\/ssl$/.test(String(protocol));
const labelOf = ({ port, protocol }: Listener): string => `${port} (${protocol})`;

async function listenersOf({ name, node, overview }: Member): Promise<readonly Listener[]> {
  const listed = overview.listeners?.filter((listener) => listener.node === name);
  if (listed?.length) return listed;
  // Without statistics, HTTP names only the protocols. That spares a node without TLS the start of its tool.
  const protocols = (await healthCheckIfSupported(node.api, path`health/checks/protocol-listener/none`))?.answer
    .protocols;
  if (Array.isArray(protocols) && protocols.length > 0 && !protocols.some(isTls)) return [];
  const listeners = await listenersViaTool(node);
  if (listeners.length === 0) throw new CheckFailed('the node does not report its listeners');
  return listeners;
}

async function reach(
  { name, node }: Member,
  listener: Listener,
  all: readonly Listener[],
): Promise<ReachedListener | BrokenListener> {
  if (!isTcp(listener)) throw new CheckFailed('rabbitctl connects only to TCP ports');
  const settings = await node.apiSettings?.();
  if (settings === undefined) throw new Defect(`${name} has no connection settings`);
  const api = parseEndpoint(node.api.url);
  const { port } = listener;
  // In both cases, another server's certificate could pass for this listener's.
  if (![80, 443, ...all.map((one) => one.port)].includes(api.port))
    throw new CheckFailed(`the API's port ${api.port} is forwarded, so the address of this listener is unknown`);
  const isLocal = all.every((one) => one.port !== port || isLoopback(one.ip_address));
  if (isLocal && !isLoopback(api.host) && settings.connect === undefined)
    throw new CheckFailed(`it listens only on loopback${usesContainers() ? '' : '; --tunnel reaches it through SSH'}`);
  const { proxy: _onlyForHttp, ...direct } = settings;
  const { servedCertificates, HandshakeFailed } = await import('../../api/served-certificates.ts');
  const [label, isHttps] = [labelOf(listener), listener.protocol?.startsWith('https') === true];
  try {
    return {
      port,
      label,
      chain: await servedCertificates({ ...api, port, secure: true }, isHttps ? settings : direct),
    };
  } catch (error) {
    if (!(error instanceof HandshakeFailed)) throw error;
    const { code, name: kind } = (error.cause ?? {}) as Partial<NodeJS.ErrnoException>;
    const mayServeOthers = kind === 'TimeoutError' || /_ALERT_|_TOO_SMALL|_UNSUPPORTED_|_LEGACY_/.test(String(code));
    const isDistribution = listener.protocol === 'clustering/ssl';
    return { port, label, isHttps, isDistribution, reason: error.message, mayServeOthers };
  }
}
