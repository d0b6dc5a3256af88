import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { systemClock } from '../../../src/async/clock.ts';
import { TimedOut } from '../../../src/errors.ts';
import { withTimeLimit } from '../../../src/runs/engine/wait-until.ts';
import { Timeline } from '../../operations/simulation/timeline.ts';

test('passes on the result or error of work that finishes in time', async () => {
  expect(await withTimeLimit(systemClock, 5, Promise.resolve('done'))).toBe('done');
  const failure = new Error('no');
  await expect(withTimeLimit(systemClock, 5, Promise.reject(failure))).rejects.toBe(failure);
});

test('rejects work that exceeds the limit', async () => {
  const forever = sleep(60_000, 'late', { ref: false });
  await expect(withTimeLimit(systemClock, 0.01, forever)).rejects.toEqual(new TimedOut('timed out after 0.01 s'));
});

test('counts only the time since the last progress', async () => {
  const timeline = new Timeline(0);
  const clock = { ...systemClock, now: () => timeline.now(), sleep: (ms: number) => timeline.sleep(ms) };
  let steps = 0;
  const work = async (progressed: () => void) => {
    for (const seconds of [4, 4, 4, 6]) {
      await clock.sleep(seconds * 1000);
      steps += 1;
      progressed();
    }
  };
  await expect(timeline.until(withTimeLimit(clock, 5, work))).rejects.toThrow('timed out after 5 s without progress');
  expect(steps).toBe(3);
});
