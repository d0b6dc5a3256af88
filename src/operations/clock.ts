import { setTimeout as wait } from 'node:timers/promises';
import { forMany } from '../on-abort.js';

/** The engine's time source; simulated clusters supply their own. */
export interface Clock {
  /** ms since 1970, on this machine. */
  now(): number;
  /** Resolves after that many ms, or rejects as soon as the signal is aborted. */
  sleep(ms: number, signal?: AbortSignal): Promise<void>;
  /** Repeats `work` without keeping the process alive. Returns a function that cancels it. */
  every(ms: number, work: () => void): () => void;
}

/**
 * Returns by how many ms a sleep of `ms` from `begun` overran, if the overrun is large: the machine or the process was
 * suspended. Otherwise 0.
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
