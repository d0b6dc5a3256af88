import { connect } from 'node:net';
import type { Duplex } from 'node:stream';
import { CliError } from '../errors.js';
import { onAbort } from '../on-abort.js';
import type { LineSettings } from './api-settings.js';
import { explainConnection } from './connection-errors.js';
import { address, type Endpoint } from './endpoint.js';
import { ApiUnavailable } from './errors.js';
import { notHttp } from './exchange-errors.js';
import { type HttpProxy, noProxy, parseProxy } from './proxy.js';
import { connectThrough } from './proxy-tunnel.js';
import type { Securing } from './tls.js';

/**
 * Returns the function that opens undici's connections: TCP, proxy or tunnel, then TLS for an https URL. That function
 * throws ApiUnavailable, ConfigError (PEM files) and the tunnel's errors. `closing` aborts pending attempts.
 */
export function connector(endpoint: Endpoint, settings: LineSettings, closing: AbortSignal): () => Promise<Duplex> {
  const deadline = settings.connectDeadline ?? 10_000;
  return async () => {
    try {
      // Read the PEM files first: an open connection would have no error listener meanwhile.
      const secured = endpoint.secure ? await tls(endpoint, settings) : undefined;
      // A tunnel may prompt for a passphrase and has its own timeouts, so the connect timeout starts afterwards.
      const tunnel = await settings.connect?.(endpoint.host, endpoint.port);
      const socket = await withinDeadline(tunnel, secured);
      if (socket.readableLength === 0) return socket;
      // The server sent data first. undici would drop such a connection and reconnect forever.
      const greeting = String(socket.read());
      socket.destroy();
      throw notHttp(greeting, endpoint);
    } catch (error) {
      throw explainConnection(error, endpoint, settings);
    }
  };

  async function withinDeadline(tunnel: Duplex | undefined, secured: Securing | undefined): Promise<Duplex> {
    const attempt = new AbortController();
    const giveUp = () => attempt.abort(new Error('closed'));
    const timer = setTimeout(() => attempt.abort(tooSlow(endpoint, deadline)), deadline);
    onAbort(closing, giveUp);
    try {
      if (closing.aborted) giveUp();
      // Do not start an aborted attempt: bun's DNS lookup blocks everything else.
      attempt.signal.throwIfAborted();
      const line = tunnel ?? (await reach(endpoint, settings.proxy, attempt.signal));
      // On a closed connection, TLS would hang and undici would reconnect forever.
      if (line.destroyed) throw closed();
      if (secured) return await secured(line, attempt.signal);
      attempt.signal.throwIfAborted();
      return line;
    } catch (error) {
      tunnel?.destroy();
      throw error;
    } finally {
      clearTimeout(timer);
      closing.removeEventListener('abort', giveUp);
    }
  }
}

/** Waits for `event`. Destroys the stream and rejects if it fails or closes first, or if the signal aborts. */
export function established(stream: Duplex, event: 'connect' | 'secureConnect', signal: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    const stop = () => finish(signal.reason);
    const over = () => finish(closed());
    const finish = (error?: unknown) => {
      signal.removeEventListener('abort', stop);
      stream.off('close', over);
      stream.off(event, finish);
      if (error === undefined) stream.off('error', finish);
      else stream.destroy();
      if (error === undefined) resolve();
      else reject(error);
    };
    stream.once(event, () => finish());
    // This listener stays after a failure, so a second error cannot crash the process.
    stream.on('error', finish);
    stream.once('close', over);
    onAbort(signal, stop);
    if (signal.aborted) stop();
  });
}

/** Connects to the endpoint or the proxy. For TLS, also has the proxy tunnel to the endpoint. */
async function reach(endpoint: Endpoint, proxyUrl: string | undefined, signal: AbortSignal): Promise<Duplex> {
  if (proxyUrl === undefined) return tcp(endpoint, signal);
  const proxy = parseProxy(proxyUrl);
  const line = await toProxy(proxy, endpoint, signal);
  if (!endpoint.secure) return line;
  try {
    await connectThrough(line, proxy, endpoint, signal);
    return line;
  } catch (error) {
    line.destroy();
    throw error instanceof CliError || signal.aborted ? error : noProxy(proxy.endpoint, endpoint, error);
  }
}

async function toProxy({ endpoint: proxy }: HttpProxy, target: Endpoint, signal: AbortSignal): Promise<Duplex> {
  try {
    const line = await tcp(proxy, signal);
    return proxy.secure ? await (await tls(proxy, {}))(line, signal) : line;
  } catch (error) {
    throw error instanceof CliError || signal.aborted ? error : noProxy(proxy, target, error);
  }
}

async function tcp(endpoint: Endpoint, signal: AbortSignal): Promise<Duplex> {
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
  await established(socket, 'connect', signal);
  return socket;
}

async function tls(endpoint: Endpoint, settings: LineSettings): Promise<Securing> {
  const { securing } = await import('./tls.js');
  return securing(endpoint, settings);
}

function closed(): Error {
  return Object.assign(new Error('the connection was closed'), { code: 'ECONNRESET' });
}

function tooSlow(endpoint: Endpoint, deadline: number): ApiUnavailable {
  return new ApiUnavailable('timeout', `no connection to ${address(endpoint)} within ${deadline / 1000} s`, {
    reached: false,
    hint: 'the machine is down, or a firewall drops the packets; --tunnel connects through SSH instead',
  });
}
