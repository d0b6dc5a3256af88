import { expect } from 'vitest';
import type { Lab } from '../lab/lab.ts';
import { mirrorOnAllNodes } from '../traffic/mirror.ts';
import { type QueueReport, startTraffic } from '../traffic/traffic.ts';

/** The longest gap between two confirms that a cluster in service may have, in ms. An upgrade usually causes under 1 s. */
export const gapLimit = 30_000;
/** The same for a virtual host whose queues are converted, which usually closes it for about 10 s. */
export const migrationGapLimit = 120_000;

/** Runs `work` while messages flow through the cluster. Expects no lost message, and no gap above `limit` (ms). */
export async function withTraffic<T>(
  lab: Lab,
  mirrored: boolean,
  work: () => Promise<T>,
  limit = gapLimit,
): Promise<T> {
  const [first] = lab.hosts;
  if (mirrored && first !== undefined) await mirrorOnAllNodes(first, 'traffic.mirrored');
  const traffic = await startTraffic({
    addresses: lab.hosts.map(({ address }) => address),
    ...{ username: lab.username, password: lab.password },
    queues: [
      { name: 'traffic.quorum', arguments: { 'x-queue-type': 'quorum' } },
      ...(mirrored ? [{ name: 'traffic.mirrored', arguments: {} }] : []),
    ],
  });
  let result: T;
  let reports: readonly QueueReport[];
  try {
    result = await work();
  } finally {
    reports = await traffic.stop();
    for (const { queue, confirmed, consumed, missing, duplicates, longestGap } of reports) {
      const counts = `${confirmed} confirmed, ${consumed} consumed, ${missing.length} missing, ${duplicates} duplicates`;
      process.stdout.write(`  ${lab.suite} ${queue}: ${counts}, longest gap ${longestGap} ms\n`);
    }
  }
  for (const report of reports) expectServed(report, limit);
  return result;
}

export function expectServed({ queue, missing, confirmed, longestGap }: QueueReport, limit = gapLimit): void {
  expect({ queue, missing }).toEqual({ queue, missing: [] });
  expect(confirmed).toBeGreaterThan(100);
  expect(longestGap, `the longest gap between two confirms of ${queue}, in ms`).toBeLessThan(limit);
}
