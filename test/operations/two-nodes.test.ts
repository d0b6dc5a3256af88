import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { crash } from './simulation/machine.ts';
import { endedOf, openScene, type Scene } from './simulation/scene.ts';

vi.mock('node:fs/promises', () => import('./simulation/files-at-once.ts'));
vi.mock('../../src/runs/reach/open-members.ts', async () => ({
  openMembers: (await import('./simulation/simulated-cluster.ts')).openSimulatedMembers,
  openOutsiders: (await import('./simulation/simulated-cluster.ts')).openSimulatedOutsiders,
}));
vi.mock('../../src/cluster/stored-runs/lock-record.ts', async (original) => ({
  ...(await original<typeof import('../../src/cluster/stored-runs/lock-record.ts')>()),
  thisOwner: (await import('./simulation/owner.ts')).thisSimulatedOwner,
}));

let scene: Scene;
beforeEach(() => {
  scene = openScene({ size: 2, options: { kind: 'restart', overrides: ['unavailable-queues'] } });
  scene.world.queues.length = 0;
});
afterEach(() => {
  expect(scene.world.violations).toEqual([]);
  scene.end();
});

const services = () =>
  scene.world.nodes.map(({ service, appStopped }) => (service === 'active' && appStopped ? 'paused' : service));

it('needs an override to stop a node that would take the other one down', async () => {
  scene.world.pausesMinority = true;
  expect(await scene.useWith('run', { overrides: [] })).toMatchObject({ code: 69 });
  expect(services()).toEqual(['active', 'active']);
  expect(scene.world.story.join('\n')).not.toContain('job');
});

it('brings both nodes back with the override', async () => {
  scene.world.pausesMinority = true;
  expect(await scene.use('run'), endedOf(scene)).toMatchObject({ code: 0 });
  expect(services()).toEqual(['active', 'active']);
});

it.each(['pauses by itself', 'crashes'])('when the other one %s, start-cluster and resume end the run', async (how) => {
  const { world } = scene;
  const [first, second] = world.nodes;
  if (first === undefined || second === undefined) throw new Error('two nodes');
  world.pausesMinority = how !== 'crashes';
  first.mishaps.add('boot-fails');
  const gone = () => how === 'crashes' && crash(world, second, false);
  expect(await scene.use('run', { meanwhile: { start: gone } })).toMatchObject({ code: 75 });
  first.mishaps.clear();
  expect(services()).toEqual(['inactive', how === 'crashes' ? 'failed' : 'paused']);
  for (const action of ['resume', 'abort'] as const) {
    expect((await scene.use(action)).error?.hint).toContain('rabbitctl start-cluster');
  }
  world.mayStop = true;
  // The stopped node fails to boot. The other node does not have to wait for it.
  first.mishaps.add('boot-fails');
  await scene.useWith('run', { kind: 'start-cluster' });
  if (how !== 'crashes') expect(endedOf(scene)).toContain(`rabbitctl -n ${second.name} start_app`);
  first.mishaps.clear();
  expect(await scene.useWith('run', { kind: 'start-cluster' }), endedOf(scene)).toMatchObject({ code: 0 });
  expect(services()).toEqual(['active', 'active']);
  world.mayStop = false;
  expect(await scene.use('resume'), endedOf(scene)).toMatchObject({ code: 0 });
});
