import { TimedOut } from '../errors.js';
import type { Clock } from './clock.js';

/** Awaits `work` for at most `seconds`, then throws TimedOut. The work may keep running. */
export async function withTimeLimit<T>(clock: Clock, seconds: number, work: Promise<T>): Promise<T> {
  const finished = new AbortController();
  const expiry = clock.sleep(seconds * 1000, finished.signal).then(() => {
    throw new TimedOut(`timed out after ${seconds} s`);
  });
  expiry.catch(() => {});
  try {
    return await Promise.race([work, expiry]);
  } finally {
    finished.abort();
  }
}
