import { setTimeout as sleep } from 'node:timers/promises';
import { CliError, Interrupted, TimedOut, Unavailable } from '../errors.js';
import { stopwatch } from '../stopwatch.js';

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
