import { afterEach, expect, it, vi } from 'vitest';
import { crash } from '../simulation/machine.js';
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
afterEach(() => {
  expect(scene?.world.violations).toEqual([]);
  scene?.end();
});

/** An hour's soak after each node; the fault occurs ten minutes into the first soak. */
async function soaked(
  trouble: (of: Scene) => void,
): Promise<{ readonly of: Scene; readonly code: number | undefined }> {
  const of = openScene({ options: { kind: 'restart', soak: 3600, nodes: ['rabbit@mq3'] } });
  scene = of;
  const { code } = await of.use('run', {
    meanwhile: { soak: () => of.world.timeline.after(600_000, () => trouble(of)) },
  });
  return { of, code };
}

const fails = (seconds: number) => (of: Scene) => {
  const node = of.world.node('rabbit@mq1');
  node.api = 'fails';
  of.world.timeline.after(seconds * 1000, () => {
    node.api = 'well';
  });
};

it('reports a brief outage of a node and continues', async () => {
  const { of, code } = await soaked(fails(6));
  expect(code).toBe(0);
  expect(of.world.story.join()).toContain('temporary problem');
});

it('pauses if a node stays unresponsive', async () => {
  const { of, code } = await soaked(fails(600));
  expect(code).toBe(75);
  expect(endedOf(of)).toContain('the cluster was healthy at first, but a problem has lasted 60 s');
});

it.each(['rabbit@mq3', 'rabbit@mq1'])('%s crashes, and is back within a minute: the run pauses', async (name) => {
  const { of, code } = await soaked(({ world }) => crash(world, world.node(name), true));
  expect(code).toBe(75);
  expect(endedOf(of)).toContain(`${name} has restarted since`);
});
