import { expect } from 'vitest';
import type { Scene } from './scene.js';

/**
 * Checks that a run killed at any step can be resumed safely, from this or another machine. One in every `stride`
 * steps is tried, with a varying offset. `open` creates a fresh scene.
 */
export async function killedAtAnyStep(open: () => Scene, stride: number): Promise<void> {
  for (let step = 1 + (Date.now() % stride), elsewhere = false; ; step += stride, elsewhere = !elsewhere) {
    const of = open();
    const { code } = await of.use('run', { killedAt: step });
    if (code === 0) break;
    const locked = of.world.parameters.size === 2;
    const { code: then, error } = locked
      ? await of.use('resume --take-over', {}, elsewhere ? of.other : of.one)
      : await of.use('run');
    // A kill that leaves only one of the lock and the plan needs manual repair.
    if (of.world.parameters.size !== 1) expect({ step, code: then, error }).toEqual({ step, code: 0 });
    expect(of.world.violations, `step ${step}`).toEqual([]);
    of.end();
  }
}
