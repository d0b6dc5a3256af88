import { stopwatch, systemClock } from './clock.ts';

/**
 * Repeats `isDone` until it is true, and returns false after `limitMs`, even during an attempt. That attempt's signal
 * is then aborted. A slow attempt earns the server a longer pause. Throws the errors of `isDone`.
 */
export async function poll(
  isDone: (signal: AbortSignal) => Promise<boolean>,
  limitMs: number,
  interruption: AbortSignal,
): Promise<boolean> {
  const end = new AbortController();
  const signal = AbortSignal.any([interruption, end.signal]);
  const repeat = async () => {
    for (;;) {
      const elapsed = stopwatch();
      if (await isDone(signal)) return true;
      await systemClock.sleep(Math.min(Math.max(500, elapsed()), 2000), signal);
    }
  };
  try {
    return await Promise.race([
      repeat(),
      systemClock.sleep(Math.min(limitMs, longestTimerMs), signal).then(() => false),
    ]);
  } finally {
    end.abort();
  }
}

const longestTimerMs = 2 ** 31 - 1;
