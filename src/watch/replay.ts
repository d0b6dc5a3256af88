import type { Clock } from '../operations/clock.js';
import type { WatchRecord } from './record.js';
import { recorded } from './recording.js';

export interface ReplayOptions {
  readonly file: string;
  /** Speed factor; 0 means no waiting. */
  readonly speed: number;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

/** Maximum wait between two records in ms. Skips gaps in the recording. */
const longest = 10_000;

/** Plays a recording with its original timing until the signal aborts. Throws DataError for an invalid recording. */
export async function* replay({ file, speed, clock, signal }: ReplayOptions): AsyncGenerator<WatchRecord, void> {
  let before: number | undefined;
  for await (const record of recorded(file)) {
    const time = Date.parse(record.time);
    const gap = before === undefined || speed === 0 ? 0 : (time - before) / speed;
    if (gap > 0) await clock.sleep(Math.min(gap, longest), signal).catch(() => {});
    if (signal.aborted) return;
    before = time;
    yield record;
  }
}
