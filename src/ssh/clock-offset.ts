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
  let startedAt = Date.now();
  const onStart = () => {
    startedAt = Date.now();
  };
  const { stdout, code } = await host.run(['date', '+%s.%N'], { deadline: 10_000, onStart });
  const endedAt = Date.now();
  // BusyBox does not support nanoseconds.
  const seconds = Number(stdout.trim().replace(/\.%?N?$/, ''));
  if (code !== 0 || stdout.trim() === '' || Number.isNaN(seconds)) {
    throw new CheckFailed(`date on ${host.name} did not print a valid time`);
  }
  return { offset: seconds - (startedAt + endedAt) / 2000, within: (endedAt - startedAt) / 2000 };
}
