import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { Client, errors } from 'undici';
import { type Endpoint, hostAndPort } from './endpoint.js';
import { type HttpProxy, proxyRefusedError } from './proxy.js';

/**
 * Asks the proxy at the other end of `socket` to connect it to the target (RFC 9110, CONNECT). Throws ApiUnavailable when the
 * proxy refuses. Unlike undici's ProxyAgent, this leaves deadline, TLS and error texts to the connector that all routes share.
 */
export async function openProxyTunnel(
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
