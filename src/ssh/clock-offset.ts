import { CheckFailed } from '../errors.js';
import type { Host } from './host.js';

/** How far another machine's clock is ahead of this one's. */
export interface ClockOffset {
  /** In seconds; negative if the remote clock is behind. */
  readonly offset: number;
  /** Error margin in seconds, due to network latency. */
  readonly within: number;
}

/** Measures a machine's clock offset. Throws CheckFailed if `date` prints no time, and the errors of Host.run. */
export async function clockOffset(host: Host): Promise<ClockOffset> {
  let begun = Date.now();
  const onStart = () => {
    begun = Date.now();
  };
  const { stdout, code } = await host.run(['date', '+%s.%N'], { deadline: 10_000, onStart });
  const ended = Date.now();
  // BusyBox does not support nanoseconds.
  const seconds = Number(stdout.trim().replace(/\.%?N?$/, ''));
  if (code !== 0 || stdout.trim() === '' || Number.isNaN(seconds)) {
    throw new CheckFailed(`date on ${host.name} did not print a valid time`);
  }
  return { offset: seconds - (begun + ended) / 2000, within: (ended - begun) / 2000 };
}
