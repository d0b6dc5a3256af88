import { afterEach, expect, it, vi } from 'vitest';
import { recordedRuns } from '../../../src/operations/engine/journal.js';
import type { Fate } from '../simulation/life.js';
import { endedOf, openScene, type Scene } from '../simulation/scene.js';

vi.mock('node:fs/promises', () => import('../simulation/files-at-once.js'));
vi.mock('../../../src/operations/engine/open-members.js', async () => ({
  openMembers: (await import('../simulation/simulated-cluster.js')).openSimulatedMembers,
}));
vi.mock('../../../src/cluster/lock/lock-record.js', async (original) => ({
  ...(await original<typeof import('../../../src/cluster/lock/lock-record.js')>()),
  thisOwner: (await import('../simulation/owner.js')).thisSimulatedOwner,
}));

let scene: Scene | undefined;
afterEach(() => scene?.end());

/** A restart of one node, in which somebody deletes the first queue. */
async function withDeletedQueue(fate: Fate = {}) {
  const of = openScene({ options: { kind: 'restart', nodes: ['mq2'], timeouts: { verify: 30 } } });
  scene = of;
  const [lost] = of.world.queues;
  const meanwhile = { start: () => void of.world.queues.shift() };
  return { of, name: lost?.name ?? '', ending: await of.use('run', { meanwhile, ...fate }) };
}
const accept = '--allow-missing-queues';
const allowed = { timeouts: {}, overrides: ['missing-queues'] } as const;

it('a deleted queue pauses the run with its name and the next step; the override finishes the run', async () => {
  const { of, name, ending } = await withDeletedQueue();
  expect(ending).toMatchObject({ code: 75 });
  expect(endedOf(of)).toContain(`queues that existed before are missing: ${name}`);
  expect(endedOf(of)).toContain(accept);
  expect((await of.use('status')).printed).toContain(accept);
  expect(await of.use('resume')).toMatchObject({ code: 75 });
  expect(await of.use('resume', { changed: allowed })).toMatchObject({ code: 0 });
});

it('the override also works with a short timeout', async () => {
  const { of } = await withDeletedQueue();
  expect(await of.use('resume', { changed: { ...allowed, timeouts: { verify: 5 } } })).toMatchObject({ code: 0 });
});

it('prompts the user and remembers the answer for a later resume', async () => {
  const asked: string[] = [];
  const answers = (question: string) => asked.push(question) > 0;
  const { of, name } = await withDeletedQueue({ answers, killedIn: 'release' });
  expect(asked.at(-1)).toContain(name);
  expect(asked.at(-1)).toContain('deleted on purpose');
  const overrides = recordedRuns(of.one.stateDirectory)[0]?.events.filter(({ event }) => event === 'override');
  expect(overrides?.at(-1)).toMatchObject({ override: 'missing-queues', queues: [{ vhost: '/', name }] });
  // No prompt and no override this time.
  expect(await of.use('resume')).toMatchObject({ code: 0 });
});

it('the answer no pauses the run at once', async () => {
  const answers = (question: string) => !question.includes('on purpose');
  const { of, ending } = await withDeletedQueue({ answers });
  expect(ending).toMatchObject({ code: 75 });
  expect(endedOf(of)).toContain(accept);
});

it('a timeout passed to resume also applies to later resumes', async () => {
  const { of } = await withDeletedQueue();
  const lasted = async (fate: Fate) => {
    const begun = of.world.timeline.now();
    expect(await of.use('resume', fate)).toMatchObject({ code: 75 });
    return (of.world.timeline.now() - begun) / 1000;
  };
  expect(await lasted({ changed: { timeouts: { verify: 600 }, overrides: [] } })).toBeGreaterThan(600);
  expect(await lasted({})).toBeGreaterThan(600);
  expect(await lasted({ changed: { timeouts: { verify: 5 }, overrides: [] } })).toBeLessThan(60);
});
