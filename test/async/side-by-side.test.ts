import { setImmediate as tick } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { mapSideBySide } from '../../src/async/side-by-side.ts';

it('after a failure, awaits the running items and starts no other', async () => {
  const ended: number[] = [];
  const work = async (item: number) => {
    if (item === 1) throw new Error('first');
    await tick();
    ended.push(item);
  };
  await expect(mapSideBySide([1, 2, 3, 4], work, 2)).rejects.toThrow('first');
  expect(ended).toEqual([2]);
});
