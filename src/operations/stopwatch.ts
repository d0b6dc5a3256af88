import { type Clock, suspendedMs } from './clock.js';

/** Measures a run's duration and the part spent waiting for the cluster. The rest is rabbitctl's overhead. */
export class Stopwatch {
  readonly #clock: Clock;
  readonly #start: number;
  #waited = 0;
  #waiting = 0;
  #since = 0;
  #asleep = 0;
  #awakeSince = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#start = clock.now();
  }

  get seconds(): number {
    return (this.#clock.now() - this.#start) / 1000;
  }

  /** Seconds in which this machine or process was suspended. They do not count as waiting. */
  get asleep(): number {
    return this.#asleep / 1000;
  }

  /** A clock that detects suspension of this machine by a sleep that takes far too long. */
  get watchedClock(): Clock {
    const clock = this.#clock;
    return {
      now: () => clock.now(),
      every: (ms, work) => clock.every(ms, work),
      sleep: async (ms, signal) => {
        const begun = clock.now();
        await clock.sleep(ms, signal);
        // Count overlapping sleeps once.
        const from = Math.max(begun + ms, this.#awakeSince);
        if (suspendedMs(clock, begun, ms) > 0 && clock.now() > from) {
          this.#asleep += clock.now() - from;
          this.#since += clock.now() - from;
          this.#awakeSince = clock.now();
        }
      },
    };
  }

  /** Seconds spent waiting. Overlapping waits count once. */
  get waited(): number {
    return this.#waited / 1000;
  }

  async waiting<T>(work: () => Promise<T>): Promise<T> {
    if (this.#waiting === 0) this.#since = this.#clock.now();
    this.#waiting += 1;
    try {
      return await work();
    } finally {
      this.#waiting -= 1;
      if (this.#waiting === 0) this.#waited += this.#clock.now() - this.#since;
    }
  }
}
