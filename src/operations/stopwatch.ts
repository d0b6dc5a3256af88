import { type Clock, stoodStill } from './clock.js';

/** How long a run took, and how much of it was spent waiting for the cluster: the rest is our own. */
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

  /** Seconds in which this machine was asleep, or the process was stopped: they are no waiting. */
  get asleep(): number {
    return this.#asleep / 1000;
  }

  /** The clock, of which each sleep is watched: by one that takes far too long it shows that this machine was asleep. */
  get watchedClock(): Clock {
    const clock = this.#clock;
    return {
      now: () => clock.now(),
      every: (ms, work) => clock.every(ms, work),
      sleep: async (ms, signal) => {
        const begun = clock.now();
        await clock.sleep(ms, signal);
        // Of several sleeps side by side one counts.
        const from = Math.max(begun + ms, this.#awakeSince);
        if (stoodStill(clock, begun, ms) > 0 && clock.now() > from) {
          this.#asleep += clock.now() - from;
          this.#since += clock.now() - from;
          this.#awakeSince = clock.now();
        }
      },
    };
  }

  /** Seconds; what is waited for side by side counts once. */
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
