import { setTimeout as sleep } from 'node:timers/promises';

/** Polls until `probe` returns neither undefined nor false. On timeout, throws an error that names `what`. */
export async function until<T>(
  what: string,
  probe: () => Promise<T | undefined | false> | T | undefined | false,
  { seconds = 120, every = 200 }: { seconds?: number; every?: number } = {},
): Promise<T> {
  const end = Date.now() + seconds * 1000;
  let reason = '';
  while (Date.now() < end) {
    try {
      const answer = await probe();
      if (answer !== undefined && answer !== false) return answer;
      reason = '';
    } catch (error) {
      reason = `: ${error instanceof Error ? error.message : String(error)}`;
    }
    await sleep(every);
  }
  throw new Error(`waited ${seconds} s for ${what}${reason}`);
}
