import { afterEach, expect, it, vi } from 'vitest';
import { endedOf, openScene, type Scene, type SceneOptions, series } from '../simulation/scene.ts';

vi.mock('node:fs/promises', () => import('../simulation/files-at-once.ts'));
vi.mock('../../../src/runs/reach/open-members.ts', async () => ({
  openMembers: (await import('../simulation/simulated-cluster.ts')).openSimulatedMembers,
}));
vi.mock('../../../src/cluster/stored-runs/lock-record.ts', async (original) => ({
  ...(await original<typeof import('../../../src/cluster/stored-runs/lock-record.ts')>()),
  thisOwner: (await import('../simulation/owner.ts')).thisSimulatedOwner,
}));

let current: Scene | undefined;
afterEach(() => {
  expect(current?.world.violations).toEqual([]);
  current?.end();
});

/** The node loses its data at the start, including its users unless it loads definitions at boot. */
function emptied(api: 'refuses' | 'well', options: SceneOptions = { options: { kind: 'restart' } }) {
  const scene = openScene(options);
  current = scene;
  const node = scene.world.node('rabbit@mq3');
  const lose = () => {
    Object.assign(node, { isEmpty: true, api });
    scene.world.changed();
  };
  return { scene, node, lose };
}

it.each(['refuses', 'well'] as const)('is stopped within two minutes, and named (its API: %s)', async (api) => {
  const { scene, node, lose } = emptied(api);
  const begun = scene.world.timeline.now();
  expect(await scene.use('run', { meanwhile: { start: lose } })).toMatchObject({ code: 75 });
  expect(endedOf(scene)).toContain('rabbit@mq3 came back without its data');
  expect(endedOf(scene)).toContain('Current state: the node is stopped');
  expect(node.service).toBe('inactive');
  expect(scene.world.timeline.now() - begun).toBeLessThan(150_000);
  Object.assign(node, { isEmpty: false, api: 'well' });
  expect(await scene.use('resume')).toMatchObject({ code: 0 });
});

it('leaves the node running if the others take it back automatically', async () => {
  const { scene, node, lose } = emptied('refuses');
  const backLater = () => {
    lose();
    scene.world.timeline.after(50_000, () => {
      Object.assign(node, { isEmpty: false, api: 'well' });
      scene.world.changed();
    });
  };
  expect(await scene.use('run', { meanwhile: { 'await-boot': backLater } })).toMatchObject({ code: 0 });
});

it('keeps the data copy, because the new version has not run on the data', async () => {
  const { scene, node, lose } = emptied('well', { shape: series });
  expect(await scene.use('run', { meanwhile: { start: lose } })).toMatchObject({ code: 75 });
  expect(node.dataCopies.size).toBe(1);
});
