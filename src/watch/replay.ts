import type { Clock } from '../operations/clock.js';
import type { WatchRecord } from './record.js';
import { readRecording } from './recording.js';

export interface ReplayOptions {
  readonly file: string;
  /** Speed factor; 0 means no waiting. */
  readonly speed: number;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

/** Maximum wait between two records in ms. Skips gaps in the recording. */
const maxGapMs = 10_000;

/** Plays a recording with its original timing until the signal aborts. Throws DataError for an invalid recording. */
export async function* replay({ file, speed, clock, signal }: ReplayOptions): AsyncGenerator<WatchRecord, void> {
  let previousTime: number | undefined;
  for await (const record of readRecording(file)) {
    const time = Date.parse(record.time);
    const gap = previousTime === undefined || speed === 0 ? 0 : (time - previousTime) / speed;
    if (gap > 0) await clock.sleep(Math.min(gap, maxGapMs), signal).catch(() => {});
    if (signal.aborted) return;
    previousTime = time;
    yield record;
  }
}
