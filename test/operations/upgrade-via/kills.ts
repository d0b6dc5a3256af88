import { expect } from 'vitest';
import { lockParameter } from '../../../src/cluster/stored-runs/lock-record.ts';
import { endedOf, type Scene } from '../simulation/scene.ts';
import { versionsIn } from './way-scene.ts';

/** Kills an upgrade in several hops at one in every `stride` steps, and finishes it from either machine. */
export async function killWayAtAnyStep(open: () => Scene, stride: number): Promise<void> {
  for (let step = 1, elsewhere = false; ; step += stride, elsewhere = !elsewhere) {
    const scene = open();
    const { parameters } = scene.world;
    if ((await scene.use('run', { killedAt: step })).code === 0) break;
    const desk = elsewhere ? scene.other : scene.one;
    // A way that has no plan in the cluster has not begun, and one without a lock is over.
    const isOpen = parameters.has('rabbitctl_via_lock');
    const hasPlan = parameters.has('rabbitctl_via_plan');
    if (isOpen && !hasPlan) await scene.use('abort --take-over', {}, scene.other);
    const { code, error } = await scene.use(isOpen && hasPlan ? 'resume --take-over' : 'run', {}, desk);
    expect({ step, code, error }, endedOf(scene)).toEqual({ step, code: 0 });
    expect([versionsIn(scene), parameters.has(lockParameter)], `step ${step}`).toEqual([['4.3.0'], false]);
  }
}
