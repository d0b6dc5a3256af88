import { readFile } from 'node:fs/promises';
import { isIP } from 'node:net';
import type { Duplex } from 'node:stream';
import {
  type ConnectionOptions,
  checkServerIdentity,
  connect,
  createSecureContext,
  type PeerCertificate,
  type SecureContext,
} from 'node:tls';
import { ConfigError } from '../errors.ts';
import { throwIfLocal } from '../system/local-failure.ts';
import { decodeAsciiFormat } from '../text/text-lines.ts';
import type { Endpoint, HttpConnectionSettings } from './api-settings.ts';
import { waitUntilConnected } from './connector.ts';
import { trustedCas } from './trusted-cas.ts';

/** On failure, closes the connection and rejects with the node:tls error, with the server's certificate as `certificate`. */
export type TlsUpgrade = (connection: Duplex, signal: AbortSignal) => Promise<Duplex>;

/**
 * Reads the PEM files and returns a function that immediately starts TLS on an open connection. Always verifies the
 * server, regardless of NODE_TLS_REJECT_UNAUTHORIZED. Throws ConfigError (PEM files).
 */
export async function prepareTls(endpoint: Endpoint, settings: HttpConnectionSettings): Promise<TlsUpgrade> {
  const name = settings.serverName ?? endpoint.host;
  const options = {
    secureContext: await loadSecureContext(settings),
    // An IP address is verified, but not allowed as server name indication.
    servername: isIP(name) ? '' : name,
    checkServerIdentity: (_host: string, certificate: PeerCertificate) => checkServerIdentity(name, certificate),
    rejectUnauthorized: true,
    ...(settings.isHttp !== false && { ALPNProtocols: ['http/1.1'] }),
  };
  return (connection, signal) => startTls(connection, options, signal);
}

async function startTls(connection: Duplex, options: ConnectionOptions, signal: AbortSignal): Promise<Duplex> {
  const socket = connect({ ...options, socket: connection });
  let certificate: PeerCertificate | undefined;
  // Last chance to read a certificate before it is rejected.
  socket.prependOnceListener('secure', () => {
    certificate = socket.getPeerCertificate();
  });
  try {
    await waitUntilConnected(socket, 'secureConnect', signal);
    return socket;
  } catch (error) {
    connection.destroy();
    throw error instanceof Error ? Object.assign(error, { certificate }) : error;
  }
}

let lastContext: { readonly id: string; readonly context: SecureContext } | undefined;

async function loadSecureContext(settings: HttpConnectionSettings): Promise<SecureContext> {
  const [ca, cert, ownKey] = await Promise.all([
    readPem('CA certificate', settings.ca),
    readPem('client certificate', settings.cert),
    readPem('client key', settings.key),
  ]);
  const key = ownKey ?? cert;
  if (ownKey === undefined && cert !== undefined && !cert.includes('PRIVATE KEY-----'))
    throw new ConfigError(`the client certificate ${settings.cert} has no key`, {
      hint: 'name the key with --key or with key in the config file, or put it into the certificate’s file',
    });
  const trusted = ca ?? (await trustedCas());
  // A context with all of the system's CAs takes tens of milliseconds to build, and each connection needs one.
  const id = JSON.stringify([trusted, cert, key, settings.tlsMinVersion]);
  if (lastContext?.id === id) return lastContext.context;
  try {
    const context = createSecureContext({
      ca: trusted,
      ...(cert && { cert }),
      ...(key && { key }),
      ...(settings.tlsMinVersion && { minVersion: settings.tlsMinVersion }),
    });
    lastContext = { id, context };
    return context;
  } catch (error) {
    const files = [settings.ca, settings.cert, settings.key].filter((file) => file !== undefined).join(', ');
    throw new ConfigError(`TLS cannot use ${files}: ${error instanceof Error ? error.message : error}`, {
      hint: 'the certificates and the key must be matching PEM files; the key must not be encrypted',
      cause: error,
    });
  }
}

async function readPem(kind: string, file: string | undefined): Promise<string | undefined> {
  if (file === undefined) return undefined;
  let text: string;
  try {
    text = decodeAsciiFormat(await readFile(file));
  } catch (error) {
    throwIfLocal(error);
    throw new ConfigError(`the ${kind} ${file} cannot be read`, {
      hint: error instanceof Error ? error.message : String(error),
      cause: error,
    });
  }
  if (!text.includes('-----BEGIN ')) throw new ConfigError(`the ${kind} ${file} is not a PEM file`);
  return text;
}
