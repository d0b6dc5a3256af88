import { parseEndpoint } from '../../api/api-settings.js';
import { healthCheckIfSupported } from '../../api/health.js';
import { path } from '../../api/management-api.js';
import type { Listener } from '../../api/overview.js';
import type { ServedCertificate } from '../../api/served-certificates.js';
import { listenersViaTool } from '../../cluster/discovery.js';
import { isLoopback } from '../../config/addresses.js';
import { CheckFailed, Defect } from '../../errors.js';
import { usesContainers } from '../../text/advice.js';
import { askEach } from './node-queries.js';
import type { AnsweringNode } from './snapshot.js';

export interface ReachedListener {
  readonly port: number;
  /** `5671 (amqp/ssl)`. */
  readonly label: string;
  readonly chain: readonly ServedCertificate[];
}

export interface Handshakes {
  readonly reached: readonly ReachedListener[];
  /** The labels of the listeners that answered with a TLS alert instead of a certificate. */
  readonly refusing: readonly string[];
  /** Why the other listeners were not checked. */
  readonly gaps: readonly string[];
}

/** Shakes hands with each TLS listener of a node, at the host of its API or through its tunnel. Throws no CliError but Interrupted. */
export async function reachTlsListeners(member: AnsweringNode): Promise<Handshakes> {
  const { found: listeners, unchecked: unlisted } = await askEach([member], listenersOf);
  const byPort = new Map(listeners.filter(({ protocol }) => isTls(protocol)).map((one) => [one.port, one]));
  const { found, unchecked } = await askEach([...byPort.values()], async (one) => [
    await reach(member, one, listeners),
  ]);
  return {
    reached: found,
    refusing: unchecked.filter(({ error }) => isAlert(error.cause)).map(({ node }) => labelOf(node)),
    gaps: [
      ...unlisted.map(({ error }) => `its TLS listeners are unknown: ${error.message}`),
      ...unchecked.map(({ node: one, error }) => `no TLS handshake with port ${labelOf(one)}: ${error.message}`),
    ],
  };
}

const isAlert = (cause: unknown): boolean =>
  cause instanceof Error && 'code' in cause && /_ALERT_/.test(String(cause.code));
const isTls = (protocol: unknown): boolean => /^https|\/ssl$/.test(String(protocol));
const labelOf = ({ port, protocol }: Listener): string => `${port} (${protocol})`;

async function listenersOf({ name, node, overview }: AnsweringNode): Promise<readonly Listener[]> {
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
  { name, node }: AnsweringNode,
  listener: Listener,
  all: readonly Listener[],
): Promise<ReachedListener> {
  const settings = await node.apiSettings?.();
  if (settings === undefined) throw new Defect(`${name} has no connection settings`);
  const api = parseEndpoint(node.api.url);
  const port = Number(listener.port);
  // In both cases, another server's certificate could pass for this listener's.
  if (![80, 443, ...all.map((one) => one.port)].includes(api.port))
    throw new CheckFailed(`the API's port ${api.port} is forwarded, so the address of this listener is unknown`);
  const isLocal = all.every((one) => one.port !== port || isLoopback(one.ip_address));
  if (isLocal && !isLoopback(api.host) && settings.connect === undefined)
    throw new CheckFailed(`it listens only on loopback${usesContainers() ? '' : '; --tunnel reaches it through SSH'}`);
  const { proxy: _onlyForHttp, ...direct } = settings;
  const { servedCertificates } = await import('../../api/served-certificates.js');
  const chain = await servedCertificates(
    { ...api, port, secure: true },
    listener.protocol?.startsWith('https') ? settings : direct,
  );
  return { port, label: labelOf(listener), chain };
}
