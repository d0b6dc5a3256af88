import { asRecord } from '../../api/shapes.js';

/** The server keeps ten minutes of samples by default. */
const seconds = 300;
export const recently = 'in the last 5 minutes';

/** Asks for the samples of that time. */
export const recentQuery = {
  msg_rates_age: seconds,
  msg_rates_incr: 5,
  lengths_age: seconds,
  lengths_incr: 5,
} as const;

/** Returns how much a counter has grown in an answer to `recentQuery`. The server omits one that never counted. */
export function recentGrowth(counters: unknown, name: string): number {
  const { samples } = asRecord(asRecord(counters)[`${name}_details`]);
  if (!Array.isArray(samples) || samples.length === 0) return 0;
  return Number(asRecord(samples[0]).sample) - Number(asRecord(samples.at(-1)).sample);
}

export const totalOf = (counters: unknown, ...names: readonly string[]): number =>
  names.reduce((sum, name) => sum + Number(asRecord(counters)[name] ?? 0), 0);
