import { afterEach, expect, it, vi } from 'vitest';
import { recordedRuns } from '../../../src/runs/records/journal.ts';
import type { Fate } from '../../operations/simulation/life.ts';
import { endedOf, openScene, type Scene } from '../../operations/simulation/scene.ts';

vi.mock('node:fs/promises', () => import('../../operations/simulation/files-at-once.ts'));
vi.mock('../../../src/runs/reach/open-members.ts', async () => ({
  openMembers: (await import('../../operations/simulation/simulated-cluster.ts')).openSimulatedMembers,
}));
vi.mock('../../../src/cluster/stored-runs/lock-record.ts', async (original) => ({
  ...(await original<typeof import('../../../src/cluster/stored-runs/lock-record.ts')>()),
  thisOwner: (await import('../../operations/simulation/owner.ts')).thisSimulatedOwner,
}));

let current: Scene | undefined;
afterEach(() => current?.end());

/** Restarts one node. Another user deletes the first queue during the run. */
async function withDeletedQueue(fate: Fate = {}) {
  const scene = openScene({ options: { kind: 'restart', nodes: ['mq2'], timeouts: { verify: 30 } } });
  current = scene;
  const [lost] = scene.world.queues;
  const meanwhile = { start: () => void scene.world.queues.shift() };
  return { scene, name: lost?.name ?? '', ending: await scene.use('run', { meanwhile, ...fate }) };
}
const accept = 'resume --accept';
const allowed = { timeouts: {}, overrides: ['missing-queues'] } as const;

it('a deleted queue pauses the run with its name and the next step; the override finishes the run', async () => {
  const { scene, name, ending } = await withDeletedQueue();
  expect(ending).toMatchObject({ code: 75 });
  expect(endedOf(scene)).toContain(`queues that existed before are missing: ${name}`);
  expect(endedOf(scene)).toContain(accept);
  expect((await scene.use('status')).printed).toContain(accept);
  expect(await scene.use('resume')).toMatchObject({ code: 75 });
  expect(await scene.use('resume', { changed: allowed })).toMatchObject({ code: 0 });
});

it('--accept covers the queue that the pause named, and not one that is deleted afterwards', async () => {
  const { scene } = await withDeletedQueue();
  const changed = { timeouts: {}, overrides: [], accepts: true };
  const later = scene.world.queues.shift();
  expect(await scene.use('resume', { changed })).toMatchObject({ code: 75 });
  expect(endedOf(scene)).toContain(later?.name);
  expect(await scene.use('resume')).toMatchObject({ code: 75 });
  expect(await scene.use('resume', { changed })).toMatchObject({ code: 0 });
});

it('the override also works with a short timeout', async () => {
  const { scene } = await withDeletedQueue();
  expect(await scene.use('resume', { changed: { ...allowed, timeouts: { verify: 5 } } })).toMatchObject({ code: 0 });
});

it('prompts the user and remembers the answer for a later resume', async () => {
  const asked: string[] = [];
  const answers = (question: string) => asked.push(question) > 0;
  const { scene, name } = await withDeletedQueue({ answers, killedIn: 'release' });
  expect(asked.at(-1)).toContain(name);
  expect(asked.at(-1)).toContain('deleted on purpose');
  const overrides = recordedRuns(scene.one.stateDirectory)[0]?.events.filter(({ event }) => event === 'override');
  expect(overrides?.at(-1)).toMatchObject({ override: 'missing-queues', queues: [{ vhost: '/', name }] });
  // No prompt and no override this time.
  expect(await scene.use('resume')).toMatchObject({ code: 0 });
});

it('answering no pauses the run at once', async () => {
  const answers = (question: string) => !question.includes('on purpose');
  const { scene, ending } = await withDeletedQueue({ answers });
  expect(ending).toMatchObject({ code: 75 });
  expect(endedOf(scene)).toContain(accept);
});

it('a timeout passed to resume also applies to later resumes', async () => {
  const { scene } = await withDeletedQueue();
  const lasted = async (fate: Fate) => {
    const begun = scene.world.timeline.now();
    expect(await scene.use('resume', fate)).toMatchObject({ code: 75 });
    return (scene.world.timeline.now() - begun) / 1000;
  };
  expect(await lasted({ changed: { timeouts: { verify: 600 }, overrides: [] } })).toBeGreaterThan(600);
  expect(await lasted({})).toBeGreaterThan(600);
  expect(await lasted({ changed: { timeouts: { verify: 5 }, overrides: [] } })).toBeLessThan(60);
});
