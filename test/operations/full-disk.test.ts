import { afterEach, expect, it, vi } from 'vitest';
import { Journal } from '../../src/runs/records/journal.ts';
import { fileError } from '../../src/system/file-error.ts';
import { openScene, type Scene } from './simulation/scene.ts';

vi.mock('node:fs/promises', () => import('./simulation/files-at-once.ts'));
vi.mock('../../src/runs/reach/open-members.ts', async () => ({
  openMembers: (await import('./simulation/simulated-cluster.ts')).openSimulatedMembers,
}));
vi.mock('../../src/cluster/stored-runs/lock-record.ts', async (original) => ({
  ...(await original<typeof import('../../src/cluster/stored-runs/lock-record.ts')>()),
  thisOwner: (await import('./simulation/owner.ts')).thisSimulatedOwner,
}));

let scene: Scene | undefined;
afterEach(() => {
  vi.restoreAllMocks();
  expect(scene?.world.violations).toEqual([]);
  scene?.end();
});

/** Makes every later journal write fail. */
function fillDisk(): void {
  vi.spyOn(Journal.prototype, 'write').mockImplementation(() => {
    throw fileError(Object.assign(new Error('full'), { code: 'ENOSPC' }), 'journal.jsonl', 'write');
  });
}

it('a run with an unwritable journal names the stopped node and can be resumed', async () => {
  scene = openScene({ options: { kind: 'restart' } });
  expect(await scene.use('run', { meanwhile: { 'prove-down': fillDisk } })).toMatchObject({ code: 75 });
  expect(scene.world.node('rabbit@mq3').service).toBe('inactive');
  expect(scene.events.at(-1)).toMatchObject({
    ...{ event: 'ended', outcome: 'paused', node: 'rabbit@mq3', nodes: { 'rabbit@mq3': 'half-way' } },
    ...{ message: expect.stringContaining('no space is left'), hint: expect.stringContaining('the node is stopped') },
  });
  vi.restoreAllMocks();
  expect(await scene.use('resume')).toMatchObject({ code: 0 });
});

it('resume also finishes such a run if only the lock release was left', async () => {
  scene = openScene({ options: { kind: 'restart' } });
  const fillDiskSoon = () => scene?.world.timeline.after(1, fillDisk);
  expect(await scene.use('run', { meanwhile: { release: fillDiskSoon } })).toMatchObject({ code: 75 });
  expect(scene.events.at(-1)).toMatchObject({ event: 'ended', outcome: 'paused', reason: 'release' });
  vi.restoreAllMocks();
  expect(await scene.use('resume')).toMatchObject({ code: 0 });
});

it('a resume that cannot write the journal leaves the run paused', async () => {
  scene = openScene({ options: { kind: 'restart' } });
  await scene.use('run', { interruptedIn: 'stop' });
  fillDisk();
  expect((await scene.use('resume')).error?.hint).toContain('paused as before');
  expect(scene.world.parameters.get('rabbitctl_lock')).toMatchObject({ paused: true });
});
