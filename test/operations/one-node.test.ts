import { afterEach, describe, expect, it, vi } from 'vitest';
import { Locked } from '../../src/errors.ts';
import { endedOf, openScene, type Scene, series } from './simulation/scene.ts';
import { versionOf } from './simulation/world.ts';

vi.mock('node:fs/promises', () => import('./simulation/files-at-once.ts'));
vi.mock('../../src/runs/reach/open-members.ts', async () => ({
  openMembers: (await import('./simulation/simulated-cluster.ts')).openSimulatedMembers,
}));
vi.mock('../../src/cluster/stored-runs/lock-record.ts', async (original) => ({
  ...(await original<typeof import('../../src/cluster/stored-runs/lock-record.ts')>()),
  thisOwner: (await import('./simulation/owner.ts')).thisSimulatedOwner,
}));

let scene: Scene;
afterEach(() => {
  expect(scene.world.violations).toEqual([]);
  scene.end();
});

const node = () => scene.world.node('rabbit@mq1');

describe.each([
  ['upgrade', '4.2.3'],
  ['restart', '4.1.2'],
] as const)('the only node fails to boot in its %s', (kind, goal) => {
  async function fail(): Promise<void> {
    scene = openScene({ size: 1, shape: series, options: { kind } });
    scene.world.queues.length = 0;
    scene.world.mayStop = true;
    const { code, printed } = await scene.use('run', { meanwhile: { stop: () => node().mishaps.add('boot-fails') } });
    expect([code, endedOf(scene)], printed).toEqual([75, expect.stringContaining('failed to start')]);
    const status = (await scene.use('status')).printed;
    expect(status).toMatch(/paused.*failed to start.*To resume: +resume$/ms);
    expect(status).not.toMatch(/process 0|heartbeat/);
    node().mishaps.clear();
    await scene.sleep(60);
  }

  it.each([
    ['resume', 0, goal],
    ['abort', 76, '4.1.2'],
  ] as const)('%s ends the run', async (action, code, version) => {
    await fail();
    expect(await scene.use(action)).toMatchObject({ code, error: undefined });
    expect([node().service, versionOf(node()), scene.world.parameters.size]).toEqual(['active', version, 0]);
  });

  it.runIf(kind === 'upgrade').each(['resume', 'abort'] as const)(
    '%s leaves the packages of a later run',
    async (action) => {
      await fail();
      node().disk.version = '4.3.6-1';
      const { error } = await scene.use(action);
      expect(error?.message ?? endedOf(scene)).toContain(
        'has 4.3.6-1. This run neither found that version there nor installed it',
      );
      expect([node().disk.version, node().broker]).toEqual(['4.3.6-1', undefined]);
    },
  );

  it('abort still works after a resume that fails again', async () => {
    await fail();
    node().mishaps.add('boot-fails');
    expect((await scene.use('resume')).code).toBe(75);
    node().mishaps.clear();
    await scene.sleep(60);
    expect([(await scene.use('abort')).code, versionOf(node())]).toEqual([76, '4.1.2']);
  });

  it('abort leaves the lock to another run that has it when the node is back', async () => {
    await fail();
    const { parameters } = scene.world;
    parameters.set('rabbitctl_lock', { ...(parameters.get('rabbitctl_lock') as object), run: 'another' });
    expect((await scene.use('abort')).error).toBeInstanceOf(Locked);
    expect(parameters.get('rabbitctl_lock')).toMatchObject({ run: 'another' });
  });
});
