import type { Clock } from '../clock.js';
import { CliError } from '../errors.js';

interface TimedResult<T> {
  /** Request time in ISO 8601. */
  readonly time: string;
  readonly value: T;
}

/** Runs one background request at a time and keeps the latest result. */
export class BackgroundRequest<T> {
  last: TimedResult<T> | undefined;
  /** True if the last request failed. */
  failed = false;
  /** An unexpected error (not a CliError). */
  defect: unknown;
  readonly #clock: Clock;
  #asking: Promise<void> | undefined;
  #due = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Starts a request unless one is pending, or less than `backoffFactor` times the last request's duration has passed since
   * its start. Resolves when none is pending; never rejects.
   */
  ask(time: string, backoffFactor: number, request: (() => Promise<T>) | undefined): Promise<void> {
    if (request !== undefined && this.#asking === undefined && this.#clock.now() >= this.#due)
      this.#asking = this.#answer(time, backoffFactor, request);
    return this.#asking ?? Promise.resolve();
  }

  /** Returns the latest result if it was requested at or after `time` (ms since 1970). */
  since(time: number): TimedResult<T> | undefined {
    return this.last !== undefined && Date.parse(this.last.time) >= time ? this.last : undefined;
  }

  async #answer(time: string, backoffFactor: number, request: () => Promise<T>): Promise<void> {
    const started = this.#clock.now();
    try {
      this.last = { time, value: await request() };
      this.failed = false;
    } catch (error) {
      this.failed = true;
      if (!(error instanceof CliError)) this.defect = error;
    } finally {
      this.#asking = undefined;
      this.#due = started + (this.#clock.now() - started) * backoffFactor;
    }
  }
}
