import { isIP } from 'node:net';
import type { Duplex } from 'node:stream';
import { connect, type DetailedPeerCertificate } from 'node:tls';
import { asUnknown, CliError, Unavailable } from '../errors.ts';
import type { ApiSettings, Endpoint } from './api-settings.ts';
import { openSocket, waitUntilConnected } from './connector.ts';

export interface ServedCertificate {
  /** The common name, or else the alternative names or the serial number. */
  readonly name: string;
  readonly fingerprint: string;
  /** In ms since 1970. */
  readonly start: number;
  readonly end: number;
}

/** The listener accepted the connection, but showed no certificate. */
export class HandshakeFailed extends Unavailable {}

type Settings = Pick<ApiSettings, 'connect' | 'proxy' | 'serverName' | 'deadline'>;

/**
 * Returns the chain that a TLS listener serves, its own certificate first. Does not verify the chain, and therefore
 * sends neither data nor a client certificate. Throws HandshakeFailed, Unavailable and the errors of a tunnel or proxy.
 */
export async function servedCertificates(
  endpoint: Endpoint,
  settings: Settings,
): Promise<readonly ServedCertificate[]> {
  const deadline = settings.deadline ?? 10_000;
  try {
    return await tryHandshake(endpoint, settings, deadline);
  } catch (error) {
    if (!(error instanceof HandshakeFailed)) throw error;
    // A listener for the PROXY protocol fails in the same way until it gets a header. This one claims no address.
    const chain = await tryHandshake(
      endpoint,
      settings,
      Math.min(deadline, connectDeadline),
      'PROXY UNKNOWN\r\n',
    ).catch(asUnknown);
    if (chain === undefined) throw error;
    return chain;
  }
}

async function tryHandshake(endpoint: Endpoint, settings: Settings, handshakeDeadline: number, header?: string) {
  let connection = await settings.connect?.(endpoint.host, endpoint.port);
  let deadline = connectDeadline;
  let signal = AbortSignal.timeout(deadline);
  try {
    connection ??= await openSocket(endpoint, settings.proxy, signal);
    deadline = handshakeDeadline;
    signal = AbortSignal.timeout(deadline);
    if (header !== undefined) connection.write(header);
    return await shakeHands(connection, settings.serverName ?? endpoint.host, signal);
  } catch (cause) {
    if (cause instanceof CliError) throw cause;
    const { code, message } = cause as NodeJS.ErrnoException;
    // A listener can reset a connection before this side has seen it open.
    const Failure = connection !== undefined || code === 'ECONNRESET' ? HandshakeFailed : Unavailable;
    throw new Failure(signal.aborted ? `no answer within ${deadline / 1000} s` : (code ?? message), { cause });
  } finally {
    connection?.destroy();
  }
}

/** In ms. A firewall that drops packets costs each check this long, and Nagios waits 10 s. */
const connectDeadline = 4000;

async function shakeHands(
  connection: Duplex,
  name: string,
  signal: AbortSignal,
): Promise<readonly ServedCertificate[]> {
  // Without trusted CAs, nothing from this machine completes the chain.
  const socket = connect({ socket: connection, servername: isIP(name) ? '' : name, rejectUnauthorized: false, ca: [] });
  let chain: readonly ServedCertificate[] = [];
  const read = () => {
    if (chain.length === 0) chain = chainOf(socket.getPeerCertificate(true));
  };
  // With TLS 1.2, a listener that demands a client certificate ends the handshake, but only after the keys are made.
  socket.on('keylog', read).on('secureConnect', read);
  // With TLS 1.3, its refusal follows the handshake.
  socket.on('error', () => socket.destroy());
  try {
    await waitUntilConnected(socket, 'secureConnect', signal);
  } catch (error) {
    if (chain.length === 0) throw error;
  } finally {
    socket.destroy();
  }
  if (chain.length === 0) throw new HandshakeFailed('it sent no certificate');
  return chain;
}

function chainOf(first: DetailedPeerCertificate | null): readonly ServedCertificate[] {
  const chain = new Map<string, ServedCertificate>();
  // A root is its own issuer.
  for (let one = first; one?.raw && !chain.has(one.fingerprint256); one = one.issuerCertificate) {
    chain.set(one.fingerprint256, {
      name: String(one.subject?.CN ?? one.subjectaltname ?? one.serialNumber),
      fingerprint: one.fingerprint256,
      start: Date.parse(one.valid_from),
      end: Date.parse(one.valid_to),
    });
  }
  return [...chain.values()];
}
