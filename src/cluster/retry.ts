import { setTimeout as sleep } from 'node:timers/promises';
import { NoConnectionInTime, NoTokenNow } from '../api/errors.ts';
import type { ManagementApi, Method, Path, RequestOptions } from '../api/management-api.ts';
import { stopwatch } from '../async/clock.ts';
import { CliError, Interrupted, TimedOut, Unavailable } from '../errors.ts';

export interface RetryOptions {
  /** The last attempt starts this many ms after the first. */
  readonly duration: number;
  readonly signal: AbortSignal;
  readonly warn: (line: string) => void;
}

/**
 * The state of --retry. As long as a command has had no effect, it starts again as a whole, so that each attempt can
 * use failover and the node tool. After `commit`, only the failed step is repeated.
 */
export class Retry {
  readonly #options: RetryOptions;
  readonly #elapsed = stopwatch();
  readonly #reported = new Set<string>();
  readonly #stopped = new AbortController();
  #committed = false;
  #restarts = 0;
  /** The first temporary failure of this attempt, and whether any node answered after it. */
  #outage: { readonly error: CliError; isOver: boolean } | undefined;

  constructor(options: RetryOptions) {
    this.#options = options;
  }

  get hasTimeLeft(): boolean {
    return this.#elapsed() < this.#options.duration;
  }

  get restarts(): number {
    return this.#restarts;
  }

  /** Rules out a restart: a write may have arrived, output has begun, or stdin has been read. */
  commit(): void {
    this.#committed = true;
  }

  /** Ends the pauses of requests that outlive their command. */
  stop(): void {
    this.#stopped.abort();
  }

  recordOutage(error: CliError): void {
    this.#outage = { error: this.#outage?.error ?? error, isOver: false };
  }

  recordAnswer(): void {
    if (this.#outage !== undefined) this.#outage.isOver = true;
  }

  /** Runs a whole command, and restarts it after an outage. Throws the error of the last attempt. */
  async command<T>(attempt: () => Promise<T>): Promise<T> {
    for (; ; this.#restarts++) {
      try {
        return await attempt();
      } catch (error) {
        const outage = this.#takeOutage(error);
        if (!this.hasTimeLeft || this.#committed || outage === undefined) throw error;
        await this.#pause(outage, this.#restarts);
      }
    }
  }

  /** Runs one request or tool call. Repeats it only if the command cannot start again. */
  async step<T>(attempt: () => Promise<T>, canRepeat: (error: CliError) => boolean): Promise<T> {
    for (let failures = 0; ; failures++) {
      try {
        return await attempt();
      } catch (error) {
        if (!this.#committed || !this.hasTimeLeft || !(error instanceof CliError) || !canRepeat(error)) throw error;
        await this.#pause(error, failures);
      }
    }
  }

  /** Returns the outage behind a command's error. The fallback may have replaced it with an error of its own. */
  #takeOutage(error: unknown): CliError | undefined {
    const outage = this.#outage;
    this.#outage = undefined;
    if (outage === undefined || !(error instanceof CliError) || error instanceof Interrupted) return undefined;
    return !outage.isOver || error instanceof Unavailable || error instanceof TimedOut ? outage.error : undefined;
  }

  async #pause({ message }: CliError, failures: number): Promise<void> {
    const { duration, signal, warn } = this.#options;
    const left = Math.max(0, duration - this.#elapsed());
    if (!this.#reported.has(message)) warn(`${message}: retrying for up to ${Math.ceil(left / 1000)} s`);
    this.#reported.add(message);
    try {
      await sleep(Math.min(250 * 2 ** failures, 4000, Math.ceil(left)), undefined, {
        signal: AbortSignal.any([signal, this.#stopped.signal]),
      });
    } catch (cause) {
      throw new Interrupted('interrupted', { cause });
    }
  }
}

/** Tells `retry` about the outages and effects of one node's requests. */
export function reportingTo(retry: Retry, api: ManagementApi): ManagementApi {
  return aroundRequests(api, async (method, send, isStreamed) => {
    try {
      const answer = await send();
      retry.recordAnswer();
      // A streamed answer is printed as it arrives.
      if (method !== 'GET' || isStreamed) retry.commit();
      return answer;
    } catch (error) {
      if (method !== 'GET' && !wasNeverSent(error)) retry.commit();
      if (error instanceof CliError && isTemporary(error)) retry.recordOutage(error);
      else retry.recordAnswer();
      throw error;
    }
  });
}

/** Repeats reads, and writes that were never sent, once the command cannot start again. */
export const retrying = (retry: Retry, api: ManagementApi): ManagementApi =>
  aroundRequests(api, (method, send) =>
    retry.step(send, (error) => isTemporary(error) && (method === 'GET' || wasNeverSent(error))),
  );

/** True if waiting may help. It does not help against a wrong certificate or another service on the port. */
export function isTemporary(error: CliError): boolean {
  if (error instanceof TimedOut || error instanceof NoTokenNow) return true;
  return error instanceof Unavailable && !('why' in error && lastingReasons.has(error.why));
}

const lastingReasons: ReadonlySet<unknown> = new Set(['tls', 'not-json', 'not-management']);

const wasNeverSent = (error: unknown): boolean =>
  error instanceof NoConnectionInTime ||
  error instanceof NoTokenNow ||
  (error instanceof Unavailable && !error.reached);

type Around = <T>(
  method: Method,
  send: (changed?: RequestOptions) => Promise<T>,
  isStreamed: boolean,
  path: Path,
  options?: RequestOptions,
) => Promise<T>;

/** Passes each request through `around`. For a streamed answer, `send` resolves at the first chunk. It takes other options. */
export function aroundRequests(api: ManagementApi, around: Around): ManagementApi {
  async function* streamed<T>(
    method: Method,
    path: Path,
    options: RequestOptions | undefined,
    open: (options: RequestOptions | undefined) => AsyncIterable<T>,
  ): AsyncGenerator<T, void> {
    const begin = async (changed = options) => {
      const rest = open(changed)[Symbol.asyncIterator]();
      return { first: await rest.next(), rest };
    };
    const { first, rest } = await around(method, begin, true, path, options);
    try {
      for (let next = first; !next.done; next = await rest.next()) yield next.value;
    } finally {
      await rest.return?.();
    }
  }
  return {
    get url() {
      return api.url;
    },
    request: (method, path, options) =>
      around(method, (changed = options) => api.request(method, path, changed), false, path, options),
    stream: (method, path, options) => streamed(method, path, options, (own) => api.stream(method, path, own)),
    items: (path, options) => streamed('GET', path, options, (own) => api.items(path, own)),
    close: () => api.close(),
  };
}
