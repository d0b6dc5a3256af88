import { stopwatch } from '../async/clock.ts';
import { CliError, ConfigError, Interrupted } from '../errors.ts';
import { type ApiSettings, type Endpoint, hostAndPort, parseEndpoint } from './api-settings.ts';
import { Authorization, basicAuthHeader } from './authorization.ts';
import { ApiUnavailable, LoginRefused, ProxyFailed } from './errors.ts';
import {
  checkPath,
  decompressBody,
  getHeader,
  type HttpRequest,
  type HttpResponse,
  queryString,
  type RequestDeadline,
  readText,
  startDeadline,
  toConnectTimeout,
} from './http-message.ts';
import { parseJson, printJson } from './json.ts';
import { type JsonBodyErrors, streamJsonArray, streamJsonObject } from './json-stream.ts';
import type { ManagementApi, Method, Path, RequestOptions } from './management-api.ts';
import { parseProxy, proxyAnswerError, withProxyOrigin } from './proxy.ts';
import { SlashCheckedApi } from './slash-check.ts';
import { explainRefusal, isProxyPage } from './status-errors.ts';
import type { Transport } from './transport.ts';
import {
  explainBodyError,
  explainRequestError,
  notJsonError,
  responseExcerpt,
  truncatedError,
} from './transport-errors.ts';

/**
 * Creates a client for the Management HTTP API at `settings.url`. It connects on the first request; `close` aborts
 * pending requests. Throws ConfigError for an unusable URL or user name.
 */
export function openApi(settings: ApiSettings): ManagementApi {
  return new SlashCheckedApi(new Client(settings));
}

class Client implements ManagementApi {
  readonly url: string;
  readonly #endpoint: Endpoint;
  readonly #settings: ApiSettings;
  readonly #authorization: Authorization;
  #closed = false;
  #transport: Promise<Transport> | undefined;
  #hasAnswered = false;
  /** True once a connection was established, so a request may have been sent. */
  #connected = false;
  #resolveOpened: () => void = () => {};
  readonly #opened = new Promise<void>((resolve) => {
    this.#resolveOpened = resolve;
  });

  constructor(settings: ApiSettings) {
    this.#settings = settings;
    this.#authorization = new Authorization(settings);
    this.#endpoint = parseEndpoint(settings.url);
    this.url = this.#endpoint.origin + this.#endpoint.prefix;
    if (settings.token === undefined && settings.username.includes(':')) {
      throw new ConfigError(`user "${settings.username}" cannot log in over HTTP: the name contains a colon`);
    }
  }

  async request(method: Method, path: Path, options: RequestOptions = {}): Promise<unknown> {
    const chunks = await Array.fromAsync(this.#receive(method, path, options));
    const text = Buffer.concat(chunks).toString('utf8');
    if (options.asText) return text;
    if (text === '' && method !== 'GET') return undefined;
    try {
      return parseJson(text);
    } catch {
      throw this.#bodyErrors(method, path, options).notJson(text.trim());
    }
  }

  stream(method: Method, path: Path, options: RequestOptions = {}): AsyncGenerator<Uint8Array, void> {
    return streamJsonObject(this.#receive(method, path, options), this.#bodyErrors(method, path, options));
  }

  items(path: Path, options: RequestOptions = {}): AsyncGenerator<readonly unknown[], void> {
    return streamJsonArray(this.#receive('GET', path, options), this.#bodyErrors('GET', path, options));
  }

  async close(): Promise<void> {
    this.#closed = true;
    const transport = await this.#transport?.catch(() => undefined);
    await transport?.close();
  }

  async *#receive(method: Method, path: Path, options: RequestOptions): AsyncGenerator<Uint8Array, void> {
    checkPath(path);
    const { login } = options;
    const header =
      login === undefined ? await this.#authorization.header() : basicAuthHeader(login.username, login.password);
    try {
      yield* this.#attempt(method, path, options, header);
    } catch (error) {
      // The token may have expired. Retrying is safe: the refused request had no effect and yielded no data.
      const renewed =
        error instanceof LoginRefused && login === undefined && (await this.#authorization.renewed(header));
      if (!renewed) throw error;
      yield* this.#attempt(method, path, options, await this.#authorization.header());
    }
  }

  async *#attempt(
    method: Method,
    path: Path,
    options: RequestOptions,
    authorization: string,
  ): AsyncGenerator<Uint8Array, void> {
    const label = `${method} ${this.#redactedPath(path, options)}`;
    const request = this.#prepare(method, path, options, authorization);
    // Load undici before the timeout starts.
    this.#transport ??= this.#open();
    const transport = await this.#transport;
    const elapsed = stopwatch();
    const description = `${label} at ${hostAndPort(this.#endpoint)}`;
    const limit = startDeadline(options.deadline ?? this.#settings.deadline, options.signal, description);
    const stopWaiting = this.#startFailoverTimer(method, options, limit);
    let response: HttpResponse | undefined;
    let outcome = 'aborted';
    try {
      response = await this.#send(transport, { ...request, signal: limit.signal });
      this.#hasAnswered = true;
      stopWaiting();
      outcome = String(response.status);
      const body = decompressBody(response);
      if (response.status >= 300)
        throw await this.#refusal(response, await readText(body, 65_536), path, label, options);
      yield* body;
    } catch (error) {
      const explained = this.#explain(error, limit, response);
      outcome = response === undefined ? explained.message : outcome;
      throw explained;
    } finally {
      stopWaiting();
      limit.end();
      response?.body.destroy();
      this.#settings.debug?.(`${label} -> ${outcome} (${Math.round(elapsed())} ms)`);
    }
  }

  #prepare(
    method: Method,
    path: Path,
    { body, chunks, query, headers, isBulk }: RequestOptions,
    authorization: string,
  ): Omit<HttpRequest, 'signal'> {
    return {
      method,
      target: `${this.#endpoint.prefix}/api/${path}${queryString(query)}`,
      headers: {
        ...headers,
        // On routes without a response body, RabbitMQ answers 406 to any narrower Accept header.
        accept: '*/*',
        'accept-encoding': 'gzip, br',
        authorization,
        // RabbitMQ answers 415 to some requests without it, even to some that have no body.
        'content-type': 'application/json',
      },
      body: body === undefined ? chunks?.() : printJson(body),
      isBulk,
    };
  }

  async #send(transport: Transport, request: HttpRequest): Promise<HttpResponse> {
    if (this.#closed) throw new Error('closed');
    try {
      return await transport.send(request);
    } catch (error) {
      const canRetry = request.method === 'GET' && this.#hasAnswered && !request.signal.aborted;
      if (!canRetry || error instanceof CliError) throw error;
      // A kept-alive connection may have died unnoticed. Only reads are safe to retry.
      return await transport.send(request);
    }
  }

  async #open(): Promise<Transport> {
    const { Transport } = await import('./transport.ts');
    return new Transport(this.#endpoint, this.#settings, () => {
      this.#connected = true;
      this.#resolveOpened();
    });
  }

  /**
   * Aborts the request if the server stays silent, and returns a function that cancels the timer. With a tunnel and no
   * deadline, the timer starts once the tunnel is open: the user may be typing a passphrase.
   */
  #startFailoverTimer(
    method: Method,
    { failoverTimeout: ms, deadline }: RequestOptions,
    limit: RequestDeadline,
  ): () => void {
    if (ms === undefined) return () => {};
    let timer: NodeJS.Timeout | undefined;
    let stopped = false;
    const start = () => {
      if (stopped) return;
      timer = setTimeout(() => {
        const reached = this.#connected;
        if (reached && method !== 'GET') return;
        const message = `no ${reached ? 'answer from' : 'connection to'} ${hostAndPort(this.#endpoint)} within ${ms / 1000} s`;
        limit.abort(new ApiUnavailable('timeout', message, { reached }));
      }, ms);
    };
    if (this.#settings.connect !== undefined && deadline === undefined) this.#opened.then(start);
    else start();
    return () => {
      stopped = true;
      clearTimeout(timer);
    };
  }

  #explain(error: unknown, limit: RequestDeadline, response: HttpResponse | undefined): Error {
    if (limit.signal.aborted) return this.#connected ? limit.signal.reason : toConnectTimeout(limit.signal.reason);
    if (this.#closed) return new Interrupted(`${this.url} was closed while a request was in progress`);
    const explained =
      response === undefined
        ? explainRequestError(error, this.#endpoint, this.#settings)
        : explainBodyError(error, this.#endpoint);
    const { proxyOrigin } = this.#settings;
    return explained instanceof ProxyFailed && proxyOrigin ? withProxyOrigin(explained, proxyOrigin) : explained;
  }

  async #refusal(response: HttpResponse, text: string, path: Path, request: string, { login }: RequestOptions) {
    const proxy = this.#endpoint.secure ? undefined : this.#settings.proxy;
    const server = getHeader(response, 'server');
    if (proxy !== undefined && isProxyPage(response.status, server, text))
      return proxyAnswerError(parseProxy(proxy).endpoint, this.#endpoint, response.status, responseExcerpt(text));
    const { credentialsGiven } = login ? { credentialsGiven: true } : this.#settings;
    const username = login?.username ?? (this.#settings.token ? undefined : this.#settings.username);
    const where = hostAndPort(this.#endpoint);
    const location = getHeader(response, 'location');
    return explainRefusal({
      status: response.status,
      text,
      location,
      server,
      where,
      request,
      path,
      username,
      credentialsGiven,
    });
  }

  #bodyErrors(method: Method, path: Path, options: RequestOptions): JsonBodyErrors {
    return {
      notJson: (text) => notJsonError(this.#endpoint, text, `${method} ${this.#redactedPath(path, options)}`),
      cutShort: () => truncatedError(this.#endpoint),
    };
  }

  /** Returns the path for messages, redacted: one endpoint carries a password in its path. */
  #redactedPath(path: Path, { query }: RequestOptions): string {
    return `${this.#endpoint.prefix}/api/${path.replace(/^(auth\/hash_password\/).*/, '$1…')}${queryString(query)}`;
  }
}
