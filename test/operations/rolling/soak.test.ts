import { afterEach, expect, it, vi } from 'vitest';
import { crash } from '../simulation/machine.ts';
import { endedOf, openScene, type Scene } from '../simulation/scene.ts';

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

/** An hour's soak after each node; the fault occurs ten minutes into the first soak. */
async function soaked(
  trouble: (scene: Scene) => void,
): Promise<{ readonly scene: Scene; readonly code: number | undefined }> {
  const scene = openScene({ options: { kind: 'restart', soak: 3600, nodes: ['rabbit@mq3'] } });
  current = scene;
  const { code } = await scene.use('run', {
    meanwhile: { soak: () => scene.world.timeline.after(600_000, () => trouble(scene)) },
  });
  return { scene, code };
}

const fails = (seconds: number) => (scene: Scene) => {
  const node = scene.world.node('rabbit@mq1');
  node.api = 'fails';
  scene.world.timeline.after(seconds * 1000, () => {
    node.api = 'well';
  });
};

it('reports a brief outage of a node and continues', async () => {
  const { scene, code } = await soaked(fails(6));
  expect(code).toBe(0);
  expect(scene.world.story.join()).toContain('temporary problem');
});

it('pauses if a node stays unresponsive', async () => {
  const { scene, code } = await soaked(fails(600));
  expect(code).toBe(75);
  expect(endedOf(scene)).toContain('the cluster was healthy at first, but a problem has lasted 60 s');
});

it.each(['rabbit@mq3', 'rabbit@mq1'])('%s crashes, and is back within a minute: the run pauses', async (name) => {
  const { scene, code } = await soaked(({ world }) => crash(world, world.node(name), true));
  expect(code).toBe(75);
  expect(endedOf(scene)).toContain(`${name} has restarted since`);
});
