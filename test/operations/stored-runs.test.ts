import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { machineOf } from './simulation/restart-work.ts';
import { endedOf, openScene, type Scene } from './simulation/scene.ts';
import { serves } from './simulation/world.ts';
import { restoreRun } from './stored-run.ts';
import { prepareWay, versionsIn, wayFrom } from './upgrade-via/way-scene.ts';

vi.mock('node:fs/promises', () => import('./simulation/files-at-once.ts'));
vi.mock('../../src/runs/reach/open-members.ts', async () => ({
  openMembers: (await import('./simulation/simulated-cluster.ts')).openSimulatedMembers,
}));
vi.mock('../../src/cluster/stored-runs/lock-record.ts', async (original) => ({
  ...(await original<typeof import('../../src/cluster/stored-runs/lock-record.ts')>()),
  thisOwner: (await import('./simulation/owner.ts')).thisSimulatedOwner,
}));
vi.mock('../../src/machines/packages/package-systems.ts', async (original) => ({
  ...(await original<object>()),
  availableVersions: (await import('./upgrade-via/way-scene.ts')).offeredVersions,
}));
vi.mock('../../src/runs/migration/procedure.ts', async () => ({
  migrateQueues: (await import('./upgrade-via/way-scene.ts')).simulatedMigration,
}));
vi.mock('../../src/runs/migration/run-plan.ts', async () => ({
  planRun: (await import('./upgrade-via/way-scene.ts')).simulatedMigration.plan,
}));

/** Puts the cluster and the first desk into the state in which the stored run paused. */
async function restore(name: string, scene: Scene): Promise<Scene> {
  onTestFinished(scene.end);
  const { world } = scene;
  const { now, parameters, policies, flags, queues, nodes } = restoreRun(name, scene.one.stateDirectory);
  await scene.sleep((now - world.timeline.now()) / 1000);
  for (const [key, value] of parameters) world.parameters.set(key, value);
  for (const [key, value] of policies) world.policies.set(key, value);
  world.flags.splice(0, Infinity, ...flags);
  world.queues.splice(0, Infinity, ...queues);
  for (const { machine, broker, jobs, dataCopies, ...rest } of nodes) {
    const node = world.node(rest.name);
    Object.assign(node, rest, { broker: broker ?? undefined, jobs: new Map(jobs), dataCopies: new Map(dataCopies) });
    Object.assign(machineOf(node), machine, { notes: new Map(machine.notes) });
  }
  world.changed();
  return scene;
}

describe.each([
  ['its journal', 'resume', 'one'],
  ['the plan in the cluster', 'resume --take-over', 'other'],
] as const)('a run that 0.2.0 paused, from %s', (_, action, desk) => {
  async function resume(scene: Scene): Promise<void> {
    expect((await scene.use('status', {}, scene[desk])).printed).toMatch(/rabbit@mq2 +half-way/);
    expect(await scene.use(action, {}, scene[desk]), endedOf(scene)).toMatchObject({ code: 0, error: undefined });
    expect([scene.world.violations, [...scene.world.parameters.keys()]]).toEqual([[], []]);
  }

  it('ends the first hop of --via, the migration and the later hops', async () => {
    const scene = await restore('simulated-via', prepareWay(openScene(wayFrom('3.12.13-1'))));
    expect(versionsIn(scene)).toEqual(['3.12.13', '3.13.7']);
    await resume(scene);
    expect(versionsIn(scene)).toEqual(['4.3.0']);
    expect(scene.world.story.join()).toMatch(/converted on 3\.13\.7.*starts with 4\.2\.5.*khepri_db is enabled/);
    expect(scene.world.policies.get('ha')).toHaveProperty('definition', { 'max-length': 5 });
  });

  it('reboots the last machine of a restart, and repeats no hook', async () => {
    const scene = await restore('simulated-restart', openScene({ options: { kind: 'restart' } }));
    await resume(scene);
    for (const node of scene.world.nodes) {
      expect(machineOf(node)).toMatchObject({ hooks: 1, reboots: 1, settings: 'heartbeat = 45\n' });
      expect([serves(node), node.disk.held]).toEqual([true, false]);
    }
  });
});
