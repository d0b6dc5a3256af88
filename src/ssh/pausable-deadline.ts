import { onAbort } from '../on-abort.js';

/** A deadline that pauses during user input. */
export class PausableDeadline {
  readonly #expired: Promise<never>;
  #reject: (error: Error) => void = () => {};
  #timer: NodeJS.Timeout | undefined;
  #left: number;
  #since = 0;
  #pauses = 0;
  #settled = false;
  #makeError: () => Error;

  /** `time` in ms; `makeError` creates the timeout error. */
  constructor(time: number, makeError: () => Error) {
    this.#left = time;
    this.#makeError = makeError;
    this.#expired = new Promise<never>((_resolve, reject) => {
      this.#reject = reject;
    });
    this.#expired.catch(() => {});
    this.#start(time);
  }

  race<T>(work: Promise<T>): Promise<T> {
    return Promise.race([this.#expired, work]).finally(() => {
      this.#settled = true;
      clearTimeout(this.#timer);
    });
  }

  /** Replaces the remaining time and the error factory. */
  renew(time: number, makeError: () => Error): void {
    clearTimeout(this.#timer);
    this.#left = time;
    this.#makeError = makeError;
    if (this.#pauses === 0) this.#start(time);
  }

  /** Runs `work` with the deadline paused. Calls may nest. */
  async suspended<T>(work: () => Promise<T>): Promise<T> {
    this.#pauses += 1;
    if (this.#pauses === 1) this.#stop();
    try {
      return await work();
    } finally {
      this.#pauses -= 1;
      if (this.#pauses === 0) this.#start(Math.max(this.#left, 1000)); // leaves time to send the input
    }
  }

  #stop(): void {
    clearTimeout(this.#timer);
    this.#left -= Date.now() - this.#since;
  }

  #start(time: number): void {
    if (this.#settled) return; // the race ended during a prompt
    this.#since = Date.now();
    this.#timer = setTimeout(() => this.#reject(this.#makeError()), time);
  }
}

/**
 * Returns the result of `work`, or rejects with `reason()` as soon as the signal aborts. The caller must cancel the
 * work itself.
 */
export async function untilAborted<T>(work: Promise<T>, signal: AbortSignal, reason: () => Error): Promise<T> {
  let abort = () => {};
  const aborted = new Promise<never>((_resolve, reject) => {
    abort = () => reject(reason());
    if (signal.aborted) abort();
    onAbort(signal, abort);
  });
  try {
    return await Promise.race([aborted, work]);
  } finally {
    signal.removeEventListener('abort', abort);
  }
}
