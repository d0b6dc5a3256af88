import { connect, type Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { Client, errors } from 'undici';
import { onAbort } from '../async/on-abort.ts';
import { CliError } from '../errors.ts';
import { localFailure } from '../system/local-failure.ts';
import { usesContainers } from '../text/advice.ts';
import { type Endpoint, type HttpConnectionSettings, hostAndPort } from './api-settings.ts';
import { ApiUnavailable } from './errors.ts';
import { type HttpProxy, parseProxy, proxyRefusedError, proxyUnreachableError } from './proxy.ts';
import type { TlsUpgrade } from './tls.ts';
import { explainConnectError, notHttpError } from './transport-errors.ts';

/**
 * Returns the function that opens undici's connections: TCP, proxy or tunnel, then TLS for an https URL. That function
 * throws ApiUnavailable, ConfigError (PEM files) and the tunnel's errors. `closing` aborts pending attempts.
 */
export function createConnector(
  endpoint: Endpoint,
  settings: HttpConnectionSettings,
  closing: AbortSignal,
): () => Promise<Duplex> {
  const deadline = settings.connectDeadline ?? 10_000;
  return async () => {
    try {
      // Read the PEM files first: an open connection would have no error listener meanwhile.
      const upgrade = endpoint.secure ? await loadTlsUpgrade(endpoint, settings) : undefined;
      // A tunnel may prompt for a passphrase and has its own timeouts, so the connect timeout starts afterwards.
      const tunnel = await settings.connect?.(endpoint.host, endpoint.port);
      const socket = await connectWithTimeout(tunnel, upgrade);
      if (socket.readableLength === 0) return socket;
      // The server sent data first. undici would drop such a connection and reconnect forever.
      const greeting = String(socket.read(socket.readableLength));
      socket.destroy();
      throw notHttpError(greeting, endpoint);
    } catch (error) {
      throw explainConnectError(error, endpoint, settings);
    }
  };

  async function connectWithTimeout(tunnel: Duplex | undefined, upgrade: TlsUpgrade | undefined): Promise<Duplex> {
    const attempt = new AbortController();
    const abort = () => attempt.abort(new Error('closed'));
    const timer = setTimeout(() => attempt.abort(connectTimeoutError(endpoint, deadline)), deadline);
    onAbort(closing, abort);
    try {
      if (closing.aborted) abort();
      // Do not start an aborted attempt: bun's DNS lookup blocks everything else.
      attempt.signal.throwIfAborted();
      const socket = tunnel ?? (await openSocket(endpoint, settings.proxy, attempt.signal));
      // On a closed connection, TLS would hang and undici would reconnect forever.
      if (socket.destroyed) throw closedError();
      if (upgrade) return await upgrade(socket, attempt.signal);
      attempt.signal.throwIfAborted();
      return socket;
    } catch (error) {
      tunnel?.destroy();
      throw error;
    } finally {
      clearTimeout(timer);
      closing.removeEventListener('abort', abort);
    }
  }
}

/** Waits for `event`. Destroys the stream and rejects if it fails or closes first, or if the signal aborts. */
export function waitUntilConnected(
  stream: Duplex,
  event: 'connect' | 'secureConnect',
  signal: AbortSignal,
): Promise<void> {
  return new Promise((resolve, reject) => {
    const stop = () => finish(signal.reason);
    const onClose = () => finish(closedError());
    const finish = (error?: unknown) => {
      signal.removeEventListener('abort', stop);
      stream.off('close', onClose);
      stream.off(event, finish);
      if (error === undefined) stream.off('error', finish);
      else stream.destroy();
      if (error === undefined) resolve();
      else reject(error);
    };
    stream.once(event, () => finish());
    // This listener stays after a failure, so a second error cannot crash the process.
    stream.on('error', finish);
    stream.once('close', onClose);
    onAbort(signal, stop);
    if (signal.aborted) stop();
  });
}

/** Connects to the endpoint or the proxy. For TLS, also has the proxy tunnel to the endpoint. */
export async function openSocket(
  endpoint: Endpoint,
  proxyUrl: string | undefined,
  signal: AbortSignal,
): Promise<Duplex> {
  if (proxyUrl === undefined) return connectTcp(endpoint, signal);
  const proxy = parseProxy(proxyUrl);
  const socket = await connectToProxy(proxy, endpoint, signal);
  if (!endpoint.secure) return socket;
  try {
    await openProxyTunnel(socket, proxy, endpoint, signal);
    return socket;
  } catch (error) {
    socket.destroy();
    throw error instanceof CliError || signal.aborted ? error : proxyUnreachableError(proxy.endpoint, endpoint, error);
  }
}

async function connectToProxy({ endpoint: proxy }: HttpProxy, target: Endpoint, signal: AbortSignal): Promise<Duplex> {
  try {
    const socket = await connectTcp(proxy, signal);
    return proxy.secure ? await (await loadTlsUpgrade(proxy, {}))(socket, signal) : socket;
  } catch (error) {
    if (error instanceof CliError || signal.aborted) throw error;
    throw localFailure(error) ?? proxyUnreachableError(proxy, target, error);
  }
}

async function connectTcp(endpoint: Endpoint, signal: AbortSignal): Promise<Duplex> {
  const socket = connect({
    host: endpoint.host,
    port: endpoint.port,
    noDelay: true,
    // Detects a dead peer within 30 s.
    keepAlive: true,
    keepAliveInitialDelay: 10_000,
    // Node's 250 ms for each of a host's addresses is too short for another continent.
    autoSelectFamilyAttemptTimeout: 1_000,
  });
  await waitUntilConnected(socket, 'connect', signal);
  return socket;
}

async function loadTlsUpgrade(endpoint: Endpoint, settings: HttpConnectionSettings): Promise<TlsUpgrade> {
  const { prepareTls } = await import('./tls.ts');
  return prepareTls(endpoint, settings);
}

function closedError(): Error {
  return Object.assign(new Error('the connection was closed'), { code: 'ECONNRESET' });
}

function connectTimeoutError(endpoint: Endpoint, deadline: number): ApiUnavailable {
  return new ApiUnavailable('timeout', `no connection to ${hostAndPort(endpoint)} within ${deadline / 1000} s`, {
    reached: false,
    hint: usesContainers()
      ? 'the container is down, or its address cannot be reached from here'
      : 'the machine is down, or a firewall drops the packets; --tunnel connects through SSH instead',
  });
}

/**
 * Asks the proxy at the other end of `socket` to connect it to the target (RFC 9110, CONNECT). Throws ApiUnavailable when the
 * proxy refuses. Unlike undici's ProxyAgent, this leaves deadline, TLS and error texts to the connector that all routes share.
 */
async function openProxyTunnel(
  socket: Duplex,
  { endpoint, authorization }: HttpProxy,
  target: Endpoint,
  signal: AbortSignal,
): Promise<void> {
  const where = hostAndPort(target);
  const client = new Client(endpoint.origin, {
    maxHeaderSize: 64 * 1024,
    // undici expects a later callback, and asks again when the socket closes before the request has left.
    connect: (_options, done) =>
      queueMicrotask(() => {
        if (socket.destroyed) done(new Error('the connection was closed'), null);
        else done(null, socket as Socket);
      }),
  });
  const headers = { host: where, ...(authorization && { 'proxy-authorization': authorization }) };
  try {
    const { statusCode } = await client.connect({ path: where, headers, signal });
    if (statusCode < 200 || statusCode >= 300) throw proxyRefusedError(endpoint, where, statusCode);
  } catch (error) {
    if (error instanceof errors.HTTPParserError) throw proxyRefusedError(endpoint, where, undefined);
    throw error instanceof errors.SocketError ? new Error('the connection was closed') : error;
  } finally {
    // After an answer the socket no longer belongs to the client, and stays open.
    await client.destroy();
  }
}
