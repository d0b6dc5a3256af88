import { setTimeout as wait } from 'node:timers/promises';
import { forMany } from '../on-abort.js';

/** Time as the engine sees it: simulated clusters bring their own. */
export interface Clock {
  /** ms since 1970, on this machine. */
  now(): number;
  /** Resolves after that many ms, or rejects as soon as the signal is aborted. */
  sleep(ms: number, signal?: AbortSignal): Promise<void>;
  /** Does the work again and again, and keeps no process alive for it; the function ends that. */
  every(ms: number, work: () => void): () => void;
}

/**
 * ms beyond a sleep of `ms` that began at `begun`, when they are many: the machine itself was asleep, or the process was
 * stopped. Else 0.
 */
export function stoodStill(clock: Clock, begun: number, ms: number): number {
  const more = clock.now() - begun - ms;
  return more > 10_000 ? more : 0;
}

export const systemClock: Clock = {
  now: () => Date.now(),
  sleep: (ms, signal) => wait(ms, undefined, signal && { signal: forMany(signal) }),
  every: (ms, work) => {
    const timer = setInterval(work, ms).unref();
    return () => clearInterval(timer);
  },
};
