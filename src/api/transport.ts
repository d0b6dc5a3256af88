import type { Socket } from 'node:net';
import { type Duplex, Readable } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import { type buildConnector, type Dispatcher, Pool } from 'undici';
import { onAbort } from '../async/on-abort.ts';
import type { Endpoint, HttpConnectionSettings } from './api-settings.ts';
import { createConnector } from './connector.ts';
import type { HttpRequest, HttpResponse } from './http-message.ts';
import { bulkRequests } from './management-api.ts';
import { withLateOptimising } from './parser-tiering.ts';
import { type HttpProxy, parseProxy } from './proxy.ts';

/** Enough for a command's parallel requests, few enough for a busy node. */
export const maxConnections = 8;

/** Idle timeout in ms. Far below RabbitMQ's 60 s, so a request rarely hits a closing connection. */
const idleTimeout = 4_000;

const poolOptions: Pool.Options = {
  connections: maxConnections,
  // If HTTP/2 were possible, the pool would open TLS connections one after another, each with its own timeout.
  allowH2: false,
  keepAliveTimeout: idleTimeout,
  keepAliveMaxTimeout: idleTimeout,
  keepAliveTimeoutThreshold: 1_000,
  maxHeaderSize: 16 * 1024,
  // The signal of each request carries its deadline.
  headersTimeout: 0,
  bodyTimeout: 0,
};

/** Sends requests to one server with undici, and never repeats one. Import this file on demand: undici is slow to load. */
export class Transport {
  readonly #pool: Pool;
  /** An SSH tunnel can cost a login for each connection, so it has no larger pool. */
  readonly #bulkPool: Pool;
  readonly #origin: string;
  /** A proxy forwards plain HTTP request by request. For TLS, the connector asks the proxy for a tunnel instead. */
  readonly #forwardProxy: HttpProxy | undefined;
  readonly #closing = new AbortController();
  readonly #sockets = new Set<Duplex>();

  /** Calls `onConnect` for each new connection, before sending a request on it. */
  constructor(endpoint: Endpoint, settings: HttpConnectionSettings, onConnect?: () => void) {
    this.#origin = endpoint.origin;
    this.#forwardProxy = endpoint.secure || !settings.proxy ? undefined : parseProxy(settings.proxy);
    const open = createConnector(endpoint, settings, this.#closing.signal);
    const connect: buildConnector.connector = (_options, done) => {
      open().then(
        (socket) => {
          this.#sockets.add(socket.once('close', () => this.#sockets.delete(socket)));
          onConnect?.();
          // undici's types ask for a Socket, but any Duplex works.
          withLateOptimising(() => done(null, socket as Socket));
        },
        (error: Error) => done(error, null),
      );
    };
    this.#pool = new Pool(endpoint.origin, { ...poolOptions, connect });
    this.#bulkPool = settings.connect
      ? this.#pool
      : new Pool(endpoint.origin, { ...poolOptions, connections: bulkRequests, connect });
  }

  /** Rejects with the reason of the signal, an error of the connector, or an error of undici. */
  async send(request: HttpRequest): Promise<HttpResponse> {
    // undici frees a connection one turn of the event loop after an answer. An earlier request would open a second one.
    await setImmediate();
    request.signal.throwIfAborted();
    return new Promise((resolve, reject) => {
      (request.isBulk ? this.#bulkPool : this.#pool).dispatch(
        this.#options(request),
        responseHandler(request.signal, resolve, reject),
      );
    });
  }

  /** Ends all requests, connections and attempts to connect. */
  async close(): Promise<void> {
    const reason = new Error('closed');
    this.#closing.abort(reason);
    await Promise.all([...new Set([this.#pool, this.#bulkPool])].map((pool) => pool.destroy(reason)));
    // A socket can outlive its client in the pool.
    for (const socket of this.#sockets) socket.destroy(reason);
  }

  #options({ method, target, headers, body }: HttpRequest): Dispatcher.DispatchOptions {
    const proxy = this.#forwardProxy;
    const bytes = typeof body === 'string' ? Buffer.from(body) : undefined;
    // Only with an iterable body does undici notice a response that arrives before the upload ends, and drop that
    // connection.
    const chunks: unknown = bytes ? [bytes] : body;
    return {
      method,
      path: proxy ? this.#origin + target : target,
      headers: {
        ...headers,
        ...(bytes && { 'content-length': String(bytes.length) }),
        ...(proxy?.authorization && { 'proxy-authorization': proxy.authorization }),
      },
      // undici documents iterables as bodies, but its types omit them.
      body: (chunks ?? null) as Readable | null,
    };
  }
}

/**
 * Turns undici's events into a response with a streamed body. undici's own `request()` pauses even after the last byte;
 * if the server then closes the idle connection, a slow reader gets an error instead of the complete response.
 */
function responseHandler(
  signal: AbortSignal,
  resolve: (answer: HttpResponse) => void,
  reject: (error: Error) => void,
): Dispatcher.DispatchHandler {
  let running: Dispatcher.DispatchController | undefined;
  let bytesLeft = Number.POSITIVE_INFINITY;
  const body = new Readable({
    highWaterMark: 256 * 1024,
    read: () => running?.resume(),
    destroy(error, done) {
      running?.abort(error ?? new Error('the reader stopped'));
      done(error);
    },
  }).on('error', reject);
  const abort = () => body.destroy(signal.reason);
  const finish = () => {
    running = undefined;
    signal.removeEventListener('abort', abort);
  };
  onAbort(signal, abort);
  return {
    onRequestStart(controller) {
      signal.throwIfAborted();
      running = controller;
    },
    onResponseStart(_controller, status, headers) {
      if (status < 200) return;
      bytesLeft = Number(headers['content-length'] ?? bytesLeft);
      resolve({ status, headers, body });
    },
    onResponseData(controller, chunk) {
      bytesLeft -= chunk.length;
      if (!body.push(chunk) && bytesLeft > 0) controller.pause();
    },
    onResponseEnd() {
      finish();
      body.push(null);
    },
    onResponseError(_controller, error) {
      finish();
      body.destroy(error);
    },
  };
}
