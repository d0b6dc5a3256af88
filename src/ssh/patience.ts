import { onAbort } from '../on-abort.js';

/** A deadline that pauses during user input. */
export class Patience {
  readonly #over: Promise<never>;
  #reject: (error: Error) => void = () => {};
  #timer: NodeJS.Timeout | undefined;
  #left: number;
  #since = 0;
  #holds = 0;
  #settled = false;
  #late: () => Error;

  /** `time` in ms; `late` makes the error. */
  constructor(time: number, late: () => Error) {
    this.#left = time;
    this.#late = late;
    this.#over = new Promise<never>((_resolve, reject) => {
      this.#reject = reject;
    });
    this.#over.catch(() => {});
    this.#start(time);
  }

  race<T>(work: Promise<T>): Promise<T> {
    return Promise.race([this.#over, work]).finally(() => {
      this.#settled = true;
      clearTimeout(this.#timer);
    });
  }

  /** Replaces the remaining time and the error factory. */
  renew(time: number, late: () => Error): void {
    clearTimeout(this.#timer);
    this.#left = time;
    this.#late = late;
    if (this.#holds === 0) this.#start(time);
  }

  /** Runs `work` with the deadline paused. Calls may nest. */
  async suspended<T>(work: () => Promise<T>): Promise<T> {
    this.#holds += 1;
    if (this.#holds === 1) this.#stop();
    try {
      return await work();
    } finally {
      this.#holds -= 1;
      if (this.#holds === 0) this.#start(Math.max(this.#left, 1000)); // what was typed still has to be sent
    }
  }

  #stop(): void {
    clearTimeout(this.#timer);
    this.#left -= Date.now() - this.#since;
  }

  #start(time: number): void {
    if (this.#settled) return; // somebody was still being asked when it ended
    this.#since = Date.now();
    this.#timer = setTimeout(() => this.#reject(this.#late()), time);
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
