import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { lockParameter } from '../../../src/cluster/stored-runs/lock-record.ts';
import { checkAborted, checkDone } from './final-checks.ts';
import { finishKilledRun } from './killed-at-any-step.ts';
import { openScene, patch, type Scene, type SceneOptions, series } from './scene.ts';

vi.mock('node:fs/promises', () => import('./files-at-once.ts'));
vi.mock('../../../src/runs/reach/open-members.ts', async () => ({
  openMembers: (await import('./simulated-cluster.ts')).openSimulatedMembers,
}));
vi.mock('../../../src/cluster/stored-runs/lock-record.ts', async (original) => ({
  ...(await original<typeof import('../../../src/cluster/stored-runs/lock-record.ts')>()),
  thisOwner: (await import('./owner.ts')).thisSimulatedOwner,
}));

const held = new Map(['rabbit@mq1', 'rabbit@mq2', 'rabbit@mq3'].map((name) => [name, false]));
let depth = 0;
beforeEach(() => {
  depth = Error.stackTraceLimit;
  Error.stackTraceLimit = 1;
});
afterEach(() => {
  Error.stackTraceLimit = depth;
});

const first = Number(process.env.RABBITCTL_SEED ?? Date.now());
/** RABBITCTL_SCHEDULES=8 tests every step. */
const stride = Math.max(1, Math.round(8 / Number(process.env.RABBITCTL_SCHEDULES ?? 1)));

/** Calls `act` for the steps at which rabbitctl makes an external call, until a run ends before that step. */
async function atEveryStep(
  options: SceneOptions,
  act: (scene: Scene, step: number) => Promise<'ended before' | 'went on'>,
): Promise<number> {
  for (let step = 1 + (first % stride); ; step += stride) {
    const scene = openScene(options);
    try {
      const went = await act(scene, step);
      expect(scene.world.violations, `step ${step}\n${scene.world.story.slice(-60).join('\n')}`).toEqual([]);
      if (went === 'ended before') return Math.floor(step / stride);
    } finally {
      scene.end();
    }
  }
}

const asked = { kind: 'upgrade', hold: false } as Parameters<typeof checkDone>[1];

describe.each([
  ['a patch', { shape: patch }],
  ['a new series', { shape: series }],
])('%s', (_, options) => {
  it('a run that is killed at any step and resumed finishes without repeating a step', {
    timeout: 300_000,
  }, async () => {
    const steps = await atEveryStep(options, async (scene, step) => {
      const { killed, code: whole } = await scene.use('run', { killedAt: step });
      if (whole === 0) return 'ended before';
      expect(killed).toBe(true);
      await scene.sleep(step % 3 === 0 ? 0 : step % 50);
      const desk = Math.floor(step / stride) % 2 === 0 ? scene.one : scene.other;
      await finishKilledRun(scene, `step ${step}`, desk, desk === scene.one ? 'resume' : 'resume --take-over');
      checkDone(scene.world, asked, held, true);
      return 'went on';
    });
    console.log(`killed at ${steps} steps`);
  });

  it('a run that is killed or interrupted at any step and aborted leaves the nodes in service', {
    timeout: 300_000,
  }, async () => {
    const steps = await atEveryStep(options, async (scene, step) => {
      const ending = await scene.use('run', step % 2 === 0 ? { killedAt: step } : { interruptedAt: step });
      if (ending.code === 0) return 'ended before';
      // A running stop, installation or start finishes first.
      await scene.sleep(400);
      // Without a lock, the run has not begun or is over: there is nothing to abort, and nothing may be left to undo.
      if (scene.world.parameters.has(lockParameter)) {
        const { code } = await scene.use('abort --take-over');
        expect(code, `step ${step}\n${scene.world.story.slice(-60).join('\n')}`).toBe(76);
      }
      checkAborted(scene.world, asked, held);
      return 'went on';
    });
    console.log(`stopped at ${steps} steps`);
  });
});
