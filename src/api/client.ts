import { CliError, ConfigError, Interrupted } from '../errors.js';
import { stopwatch } from '../stopwatch.js';
import { explainRefusal } from './answer-errors.js';
import type { ApiSettings } from './api-settings.js';
import { Authorization, basic } from './authorization.js';
import { decompressed, readText } from './body.js';
import { type Limit, limitTo, notEvenConnected } from './deadline.js';
import { address, type Endpoint, parseEndpoint } from './endpoint.js';
import { ApiUnavailable, LoginRefused } from './errors.js';
import { cutShort, explainBody, explainExchange, notJson } from './exchange-errors.js';
import { type HttpAnswer, type HttpRequest, header } from './http-message.js';
import { parseJson, printJson } from './json.js';
import { listItems } from './list-items.js';
import type { ManagementApi, Method, Path, RequestOptions } from './management-api.js';
import { checkPath, queryString } from './request-target.js';
import type { Transport } from './transport.js';
import { type Faults, wholeObject } from './whole-object.js';

/**
 * Creates a client for the Management HTTP API at `settings.url`. It connects on the first request; `close` aborts
 * pending requests. Throws ConfigError for an unusable URL or user name.
 */
export function openApi(settings: ApiSettings): ManagementApi {
  return new Client(settings);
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
  #tellOpened: () => void = () => {};
  readonly #opened = new Promise<void>((resolve) => {
    this.#tellOpened = resolve;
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
    const chunks: Uint8Array[] = [];
    for await (const chunk of this.#receive(method, path, options)) chunks.push(chunk);
    const text = Buffer.concat(chunks).toString('utf8');
    if (options.asText) return text;
    if (text === '' && method !== 'GET') return undefined;
    try {
      return parseJson(text);
    } catch {
      throw this.#faults(method, path, options).notJson(text.trim());
    }
  }

  stream(method: Method, path: Path, options: RequestOptions = {}): AsyncGenerator<Uint8Array, void> {
    return wholeObject(this.#receive(method, path, options), this.#faults(method, path, options));
  }

  items(path: Path, options: RequestOptions = {}): AsyncGenerator<readonly unknown[], void> {
    return listItems(this.#receive('GET', path, options), this.#faults('GET', path, options));
  }

  async close(): Promise<void> {
    this.#closed = true;
    const transport = await this.#transport?.catch(() => undefined);
    await transport?.close();
  }

  async *#receive(method: Method, path: Path, options: RequestOptions): AsyncGenerator<Uint8Array, void> {
    checkPath(path);
    const { login } = options;
    const header = login === undefined ? await this.#authorization.header() : basic(login.username, login.password);
    try {
      yield* this.#exchange(method, path, options, header);
    } catch (error) {
      // The token may have expired. Retrying is safe: the refused request had no effect and yielded no data.
      const other = error instanceof LoginRefused && login === undefined && (await this.#authorization.renewed(header));
      if (!other) throw error;
      yield* this.#exchange(method, path, options, await this.#authorization.header());
    }
  }

  async *#exchange(
    method: Method,
    path: Path,
    options: RequestOptions,
    authorization: string,
  ): AsyncGenerator<Uint8Array, void> {
    const shown = `${method} ${this.#shown(path, options)}`;
    const request = this.#prepare(method, path, options, authorization);
    // Load undici before the timeout starts.
    this.#transport ??= this.#open();
    const transport = await this.#transport;
    const elapsed = stopwatch();
    const what = `${shown} at ${address(this.#endpoint)}`;
    const limit = limitTo(options.deadline ?? this.#settings.deadline, options.signal, what);
    const stopWaiting = this.#waitFor(method, options, limit);
    let answer: HttpAnswer | undefined;
    let outcome = 'aborted';
    try {
      answer = await this.#send(transport, { ...request, signal: limit.signal });
      this.#hasAnswered = true;
      stopWaiting();
      outcome = String(answer.status);
      const body = decompressed(answer);
      if (answer.status >= 300) throw await this.#refusal(answer, await readText(body, 65_536), path, shown, options);
      yield* body;
    } catch (error) {
      const explained = this.#explain(error, limit, answer);
      outcome = answer === undefined ? explained.message : outcome;
      throw explained;
    } finally {
      stopWaiting();
      limit.end();
      answer?.body.destroy();
      this.#settings.debug?.(`${shown} -> ${outcome} (${Math.round(elapsed())} ms)`);
    }
  }

  #prepare(
    method: Method,
    path: Path,
    { body, chunks, query, headers }: RequestOptions,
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
    };
  }

  async #send(transport: Transport, request: HttpRequest): Promise<HttpAnswer> {
    if (this.#closed) throw new Error('closed');
    try {
      return await transport.send(request);
    } catch (error) {
      const mayRepeat = request.method === 'GET' && this.#hasAnswered && !request.signal.aborted;
      if (!mayRepeat || error instanceof CliError) throw error;
      // A kept-alive connection may have died unnoticed. Only reads are safe to retry.
      return await transport.send(request);
    }
  }

  async #open(): Promise<Transport> {
    const { Transport } = await import('./transport.js');
    return new Transport(this.#endpoint, this.#settings, () => {
      this.#connected = true;
      this.#tellOpened();
    });
  }

  /**
   * Aborts the request if the server stays silent, and returns a function that cancels the timer. With a tunnel and no
   * deadline, the timer starts once the tunnel is open: the user may be typing a passphrase.
   */
  #waitFor(method: Method, { patience: ms, deadline }: RequestOptions, limit: Limit): () => void {
    if (ms === undefined) return () => {};
    let timer: NodeJS.Timeout | undefined;
    let stopped = false;
    const start = () => {
      if (stopped) return;
      timer = setTimeout(() => {
        const reached = this.#connected;
        if (reached && method !== 'GET') return;
        const message = `no ${reached ? 'answer from' : 'connection to'} ${address(this.#endpoint)} within ${ms / 1000} s`;
        limit.giveUp(new ApiUnavailable('timeout', message, { reached }));
      }, ms);
    };
    if (this.#settings.connect !== undefined && deadline === undefined) this.#opened.then(start);
    else start();
    return () => {
      stopped = true;
      clearTimeout(timer);
    };
  }

  #explain(error: unknown, limit: Limit, answer: HttpAnswer | undefined): Error {
    if (limit.signal.aborted) return this.#connected ? limit.signal.reason : notEvenConnected(limit.signal.reason);
    if (this.#closed) return new Interrupted(`${this.url} was closed while a request was in progress`);
    return answer === undefined
      ? explainExchange(error, this.#endpoint, this.#settings)
      : explainBody(error, this.#endpoint);
  }

  async #refusal(answer: HttpAnswer, text: string, path: Path, request: string, { login }: RequestOptions) {
    const { credentialsGiven } = login ? { credentialsGiven: true } : this.#settings;
    const username = login?.username ?? (this.#settings.token ? undefined : this.#settings.username);
    const where = address(this.#endpoint);
    const location = header(answer, 'location');
    return explainRefusal({ status: answer.status, text, location, where, request, path, username, credentialsGiven });
  }

  #faults(method: Method, path: Path, options: RequestOptions): Faults {
    return {
      notJson: (text) => notJson(this.#endpoint, text, `${method} ${this.#shown(path, options)}`),
      cutShort: () => cutShort(this.#endpoint),
    };
  }

  /** Returns the path for messages, redacted: one endpoint carries a password in its path. */
  #shown(path: Path, { query }: RequestOptions): string {
    return `${this.#endpoint.prefix}/api/${path.replace(/^(auth\/hash_password\/).*/, '$1…')}${queryString(query)}`;
  }
}
