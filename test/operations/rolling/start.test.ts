import { afterEach, expect, it, vi } from 'vitest';
import { endedOf, openScene, type Scene, type SceneOptions, series } from '../simulation/scene.js';

vi.mock('node:fs/promises', () => import('../simulation/files-at-once.js'));
vi.mock('../../../src/operations/engine/open-members.js', async () => ({
  openMembers: (await import('../simulation/simulated-cluster.js')).openSimulatedMembers,
}));
vi.mock('../../../src/cluster/lock/lock-record.js', async (original) => ({
  ...(await original<typeof import('../../../src/cluster/lock/lock-record.js')>()),
  thisOwner: (await import('../simulation/owner.js')).thisSimulatedOwner,
}));

let scene: Scene | undefined;
afterEach(() => {
  expect(scene?.world.violations).toEqual([]);
  scene?.end();
});

/** The node loses its data at the start, including its users unless it loads definitions at boot. */
function emptied(api: 'refuses' | 'well', options: SceneOptions = { options: { kind: 'restart' } }) {
  const of = openScene(options);
  scene = of;
  const node = of.world.node('rabbit@mq3');
  const lose = () => {
    Object.assign(node, { isEmpty: true, api });
    of.world.changed();
  };
  return { of, node, lose };
}

it.each(['refuses', 'well'] as const)('is stopped within two minutes, and named (its API: %s)', async (api) => {
  const { of, node, lose } = emptied(api);
  const begun = of.world.timeline.now();
  expect(await of.use('run', { meanwhile: { start: lose } })).toMatchObject({ code: 75 });
  expect(endedOf(of)).toContain('rabbit@mq3 came back without its data');
  expect(endedOf(of)).toContain('Current state: the node is stopped');
  expect(node.service).toBe('inactive');
  expect(of.world.timeline.now() - begun).toBeLessThan(150_000);
  Object.assign(node, { isEmpty: false, api: 'well' });
  expect(await of.use('resume')).toMatchObject({ code: 0 });
});

it('leaves the node running if the others take it back automatically', async () => {
  const { of, node, lose } = emptied('refuses');
  const backLater = () => {
    lose();
    of.world.timeline.after(50_000, () => {
      Object.assign(node, { isEmpty: false, api: 'well' });
      of.world.changed();
    });
  };
  expect(await of.use('run', { meanwhile: { 'await-boot': backLater } })).toMatchObject({ code: 0 });
});

it('keeps the data copy, because the new version has not run on the data', async () => {
  const { of, node, lose } = emptied('well', { shape: series });
  expect(await of.use('run', { meanwhile: { start: lose } })).toMatchObject({ code: 75 });
  expect(node.dataCopies.size).toBe(1);
});
