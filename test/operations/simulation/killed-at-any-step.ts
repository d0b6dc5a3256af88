import { expect } from 'vitest';
import { lockParameter } from '../../../src/cluster/stored-runs/lock-record.ts';
import type { Action, Desk } from './operator.ts';
import type { Scene } from './scene.ts';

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
    await finishKilledRun(scene, `step ${step}`, elsewhere ? scene.other : scene.one);
    expect(scene.world.violations, `step ${step}`).toEqual([]);
    expectDone?.(scene);
    scene.end();
  }
}

/**
 * Continues a killed run as the messages advise, and expects each command to succeed. A run that has its lock but no
 * plan yet is aborted. Without a lock, the run has not begun or is over, so it is started again.
 */
export async function finishKilledRun(
  scene: Scene,
  where: string,
  desk: Desk,
  resume: Action = 'resume --take-over',
): Promise<void> {
  const { parameters, story } = scene.world;
  const isLocked = parameters.has(lockParameter);
  const actions: readonly Action[] = isLocked && parameters.size > 1 ? [resume] : ['run'];
  for (const action of isLocked && parameters.size === 1 ? (['abort --take-over', 'run'] as const) : actions) {
    const { code } = await scene.use(action, {}, desk);
    expect(code, `${where}\n${story.slice(-60).join('\n')}`).toBe(action.startsWith('abort') ? 76 : 0);
  }
}
