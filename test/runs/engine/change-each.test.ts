import { setImmediate as tick } from 'node:timers/promises';
import { expect, it, vi } from 'vitest';
import { changeEach } from '../../../src/runs/engine/change-each.ts';
import { handClock } from '../../operations/parameter-store.ts';

const items = Array.from({ length: 40 }, (_, index) => index);

function scene() {
  const controller = new AbortController();
  const engine = { clock: handClock().clock, signal: controller.signal, lock: { check: vi.fn(async () => {}) } };
  const seen = { started: 0, running: 0, most: 0, reports: [] as string[] };
  const run = (during: (item: number) => void = () => {}) => {
    const change = async (item: number) => {
      seen.started += 1;
      seen.most = Math.max(seen.most, ++seen.running);
      await tick();
      await engine.clock.sleep(100);
      seen.running -= 1;
      during(item);
      return item;
    };
    return changeEach(engine, items, change, { doing: 'adding', report: (text) => seen.reports.push(text) });
  };
  return { controller, engine, seen, run };
}

it('changes eight objects at a time, and shows the count and checks the lock once a second', async () => {
  const { engine, seen, run } = scene();
  expect(await run()).toEqual(items);
  expect(seen).toMatchObject({ most: 8, reports: [10, 20, 30, 40].map((done) => `adding: ${done} of 40`) });
  expect(engine.lock.check).toHaveBeenCalledTimes(4);
});

it.each(['a failure', 'an interruption', 'the loss of the lock'])(
  'stops after %s, with nothing running',
  async (fault) => {
    const { controller, engine, seen, run } = scene();
    const error = new Error(fault);
    const ending = run((item) => {
      if (item !== 3) return;
      if (fault === 'a failure') throw error;
      if (fault === 'an interruption') controller.abort(error);
      else engine.lock.check.mockRejectedValue(error);
    });
    await expect(ending).rejects.toBe(error);
    expect(seen.running).toBe(0);
    expect(seen.started).toBeLessThan(20);
  },
);
