import { afterEach, expect, it, vi } from 'vitest';
import { crash, powerOff, powerOn, startBroker } from '../../operations/simulation/machine.ts';
import { openScene, type Scene, series } from '../../operations/simulation/scene.ts';
import type { SimulatedNode } from '../../operations/simulation/world.ts';

vi.mock('node:fs/promises', () => import('../../operations/simulation/files-at-once.ts'));
vi.mock('../../../src/runs/reach/open-members.ts', async () => ({
  openMembers: (await import('../../operations/simulation/simulated-cluster.ts')).openSimulatedMembers,
}));
vi.mock('../../../src/cluster/stored-runs/lock-record.ts', async (original) => ({
  ...(await original<typeof import('../../../src/cluster/stored-runs/lock-record.ts')>()),
  thisOwner: (await import('../../operations/simulation/owner.ts')).thisSimulatedOwner,
}));

let current: Scene | undefined;
afterEach(() => {
  expect(current?.world.violations).toEqual([]);
  current?.end();
});

/**
 * Sets up the first node of the run: its data was copied, its machine rebooted, and the old version has served for
 * hours since.
 */
async function servedOn(): Promise<{ readonly scene: Scene; readonly first: SimulatedNode }> {
  const scene = openScene({ shape: series });
  current = scene;
  const first = scene.world.node('rabbit@mq3');
  let rebooted = false;
  const reboot = () => {
    if (!rebooted) powerOff(scene.world, first);
    rebooted = true;
    scene.world.timeline.after(20_000, () => powerOn(scene.world, first));
  };
  expect(await scene.use('run', { meanwhile: { install: reboot } })).toMatchObject({ code: 75 });
  await scene.sleep(8 * 3600);
  expect(first).toMatchObject({ service: 'active', broker: { package: series.old } });
  expect(first.dataCopies.size).toBe(1);
  return { scene, first };
}

const today = `${series.old} of today`;

it('abort does not overwrite newer data of the old version with an older copy', async () => {
  const { scene, first } = await servedOn();
  crash(scene.world, first, false);
  first.data = today;
  let found = '';
  const look = () => {
    found = first.data;
  };
  expect(await scene.use('abort', { meanwhile: { start: look } })).toMatchObject({ code: 76 });
  expect(found).toBe(today);
  expect(first.dataAside).toEqual([]);
});

it('abort removes a copy that is no longer needed', async () => {
  const { scene, first } = await servedOn();
  expect(await scene.use('abort')).toMatchObject({ code: 76 });
  expect(first.dataCopies.size).toBe(0);
});

it.each(['runs', 'is down'])('resume copies the data again while the node %s', async (how) => {
  const { scene, first } = await servedOn();
  if (how === 'is down') crash(scene.world, first, false);
  first.data = today;
  first.mishaps.add('boot-fails');
  expect(await scene.use('resume')).toMatchObject({ code: 75 });
  expect([...first.dataCopies.values()]).toMatchObject([{ data: today }]);
  first.mishaps.clear();
  await scene.sleep(10);
  expect(await scene.use('abort')).toMatchObject({ code: 76 });
  expect(first.broker?.package).toBe(series.old);
});

it('discards the copy after the old package was reinstalled and started manually', async () => {
  const scene = openScene({ shape: series });
  current = scene;
  const first = scene.world.node('rabbit@mq3');
  first.mishaps.add('install-fails-half');
  expect(await scene.use('run')).toMatchObject({ code: 75 });
  Object.assign(first.disk, { version: series.old, whole: true, installedAt: scene.world.timeline.now() / 1000 });
  first.masked = false;
  startBroker(scene.world, first, undefined);
  await scene.sleep(8 * 3600);
  first.data = today;
  first.mishaps.add('boot-fails');
  expect(await scene.use('resume')).toMatchObject({ code: 75 });
  expect([...first.dataCopies.values()]).toMatchObject([{ data: today }]);
});

it('keeps and reports the data that a copy replaces', async () => {
  const scene = openScene({ shape: series });
  current = scene;
  const first = scene.world.node('rabbit@mq3');
  first.mishaps.add('boot-fails');
  await scene.use('run');
  first.mishaps.clear();
  expect(await scene.use('abort')).toMatchObject({ code: 76 });
  expect(first.dataAside).toEqual([series.new]);
  expect(scene.events).toContainEqual(
    expect.objectContaining({ event: 'note', node: first.name, message: expect.stringContaining('.before-1') }),
  );
});
