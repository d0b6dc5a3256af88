import { TimedOut } from '../errors.js';
import type { Clock } from './clock.js';

/** Awaits `work` for at most `seconds`, then throws TimedOut. The work may keep running. */
export async function inTime<T>(clock: Clock, seconds: number, work: Promise<T>): Promise<T> {
  const over = new AbortController();
  const late = clock.sleep(seconds * 1000, over.signal).then(() => {
    throw new TimedOut(`timed out after ${seconds} s`);
  });
  late.catch(() => {});
  try {
    return await Promise.race([work, late]);
  } finally {
    over.abort();
  }
}
