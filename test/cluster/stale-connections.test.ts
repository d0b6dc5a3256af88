import { expect, it } from 'vitest';
import { systemClock } from '../../src/async/clock.ts';
import type { Node } from '../../src/cluster/cluster.ts';
import { StaleConnections } from '../../src/cluster/stale-connections.ts';
import { NotFound, Unavailable } from '../../src/errors.ts';
import { fakeApi } from '../commands/fakes.ts';

const noSsh = () => Promise.reject(new Unavailable('no SSH'));

/** Polls each second for five minutes. Returns when `ended` is recognised, and requires that `open` never is. */
async function recognisedAfter(intervalMs: number | undefined, tool: () => Promise<unknown> = noSsh) {
  let now = 0;
  const api = fakeApi({
    // The first renewal comes just before the connections are seen.
    'GET nodes': () => [{ name: 'mq1', uptime: intervalMs && Math.floor(now / intervalMs) }],
    'GET connections/open': () => (now > (intervalMs ?? 0) ? {} : Promise.reject(new NotFound('Not Found'))),
    'GET connections/ended': new NotFound('Not Found'),
  });
  const named = async () => [{ tool } as unknown as Node];
  const stale = new StaleConnections({ api, named }, { ...systemClock, now: () => now });
  for (; now < 300_000; now += 1000) {
    const left = await stale.without(['open', 'ended'].map((name) => ({ name, node: 'mq1' })));
    expect(left[0]?.name).toBe('open');
    if (left.length === 1) return now;
  }
  return undefined;
}

it('believes the node', async () => {
  expect(await recognisedAfter(undefined, async () => ({ code: 0, stdout: 'stale ended\nok\n' }))).toBe(1000);
});

it.each([5000, 60_000])('without SSH, waits for three renewals of statistics that take %i ms', async (interval) => {
  expect(await recognisedAfter(interval)).toBe(3 * interval);
});

it('takes every connection for open without SSH and statistics', async () => {
  expect(await recognisedAfter(undefined)).toBeUndefined();
});

it('does not take a new connection for the ended one of its name', async () => {
  let now = 0;
  const named = async () => [{ tool: async () => ({ code: 0, stdout: 'stale a\n' }) } as unknown as Node];
  const stale = new StaleConnections({ api: fakeApi({}), named }, { ...systemClock, now: () => now });
  const listed = [{ name: 'a', node: 'mq1' }];
  await stale.without(listed);
  now = 1000;
  expect(await stale.without(listed)).toEqual([]);
  stale.keepOnly([]);
  expect(await stale.without(listed)).toEqual(listed);
});
