import { expect } from 'vitest';
import type { Scene } from './scene.js';

/**
 * Checks that a run killed at any step can be resumed safely, from this or another machine. One in every `stride`
 * steps is tried, with a varying offset. `open` creates a fresh scene, and `expectDone` checks its end.
 */
export async function killedAtAnyStep(
  open: () => Scene,
  stride: number,
  expectDone?: (scene: Scene) => void,
): Promise<void> {
  for (let step = 1 + (Date.now() % stride), elsewhere = false; ; step += stride, elsewhere = !elsewhere) {
    const scene = open();
    const { code } = await scene.use('run', { killedAt: step });
    if (code === 0) break;
    const locked = scene.world.parameters.size === 2;
    const { code: then, error } = locked
      ? await scene.use('resume --take-over', {}, elsewhere ? scene.other : scene.one)
      : await scene.use('run');
    // A kill that leaves only one of the lock and the plan needs manual repair.
    if (scene.world.parameters.size !== 1) expect({ step, code: then, error }).toEqual({ step, code: 0 });
    expect(scene.world.violations, `step ${step}`).toEqual([]);
    if (then === 0) expectDone?.(scene);
    scene.end();
  }
}
