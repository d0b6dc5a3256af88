// One read fails at each position of a plan or a run. Neither may then claim what it has not seen.
import { expect, it, vi } from 'vitest';
import { runsTier } from '../runner/tiers.ts';
import { open as openAddition } from './add-node-scene.ts';
import { open as openRemoval } from './remove-node-scene.ts';
import { open as openReplacement } from './replace-node-scene.ts';
import { openIncident } from './simulation/incidents.ts';
import { openScene, type Scene, type SceneOptions, series, statesOf } from './simulation/scene.ts';
import type { World } from './simulation/world.ts';

vi.mock('node:fs/promises', () => import('./simulation/files-at-once.ts'));
vi.mock('../../src/runs/reach/open-members.ts', async () => ({
  openMembers: (await import('./simulation/simulated-cluster.ts')).openSimulatedMembers,
  openOutsiders: (await import('./simulation/simulated-cluster.ts')).openSimulatedOutsiders,
}));
vi.mock('../../src/cluster/stored-runs/lock-record.ts', async (original) => ({
  ...(await original<typeof import('../../src/cluster/stored-runs/lock-record.ts')>()),
  thisOwner: (await import('./simulation/owner.ts')).thisSimulatedOwner,
}));

const sceneOf = (options: SceneOptions) => () => openScene(options);
const restart = sceneOf({ shape: series, options: { kind: 'restart-node', nodes: ['mq2'], overrides: [] } });
const scenes: Readonly<Record<string, () => Scene>> = {
  'restart-node': restart,
  'add-node': () => openAddition(),
  'remove-node': () => openRemoval(),
  ...(runsTier('all') && { 'replace-node': () => openReplacement() }),
  'repair-node': () => openIncident('empty', true),
};

/**
 * Calls `use` without a fault, and then once for each of its reads. That read gets HTTP 503, and so does its failover
 * to the other nodes. Of a read that a state repeats, only the first two are tried.
 */
async function withEachReadFailing(open: () => Scene, use: (scene: Scene, failed: string) => Promise<void>) {
  const attempt = async (position: number, label: string) => {
    const scene = open();
    const reads: string[] = [];
    const refusing = new Set<string>();
    let failed: string | undefined;
    scene.world.failsRead = (node, request) => {
      // The scene of repair-node only imitates the diagnosis, without the refusals of the command.
      if (request.includes('"name,running,partitions"')) return false;
      const state = scene.events.findLast(({ event }) => event === 'state');
      if (reads.push(`${request} of ${node} after ${state?.event === 'state' && state.state}`) === position)
        failed = request;
      if (request !== failed || refusing.has(node)) return false;
      refusing.add(node);
      return true;
    };
    await use(scene, label).finally(scene.end);
    return reads;
  };
  const reads = await attempt(0, 'no fault');
  expect(reads.length).toBeGreaterThan(10);
  for (const [index, read] of reads.entries())
    if (reads.slice(0, index).filter((one) => one === read).length < 2) await attempt(index + 1, read);
}

it.each(Object.entries(scenes))(
  '%s reaches verify only after all its work, and sees a lost queue',
  async (_, open) => {
    let whole: unknown;
    await withEachReadFailing(open, async (scene, failed) => {
      const { world, use } = scene;
      world.queues.push({ name: 'lost', type: 'classic', members: ['rabbit@mq1'], leader: 'rabbit@mq1' });
      const verify = () => void world.queues.pop();
      const { code } = await use('run', { meanwhile: { verify }, interruptedOn: 'existed before are missing: lost' });
      expect(code, failed).not.toBe(0);
      expect(world.violations, failed).toEqual([]);
      const states = statesOf(scene).filter((state) => state !== 'watch-clients');
      const work = { states, replicas: world.queues.map(({ members }) => members.toSorted()) };
      if (whole === undefined) expect(states).toContain('verify');
      whole ??= work;
      if (states.includes('verify')) expect(work, failed).toEqual(whole);
    });
  },
  240_000,
);

const troubles: Readonly<Record<string, (world: World) => unknown>> = {
  'an alarm': (world) => world.alarms.add('disk rabbit@mq3'),
  'a partition': (world) => Object.assign(world.node('rabbit@mq3'), { apart: true }),
  'a drained node': (world) => Object.assign(world.node('rabbit@mq3'), { drained: true }),
  'a queue that needs the node': ({ queues }) =>
    queues.push({ name: 'pair', type: 'quorum', members: ['rabbit@mq1', 'rabbit@mq2'], leader: 'rabbit@mq1' }),
  'a member with other metadata': (world) => Object.assign(world.node('rabbit@mq3'), { clusterId: 'another' }),
};

it.each(Object.entries(troubles))('no plan overlooks %s', async (_, cause) => {
  await withEachReadFailing(restart, async ({ world, use }, failed) => {
    world.flags.push({ name: 'khepri_db', state: 'enabled', stability: 'stable' });
    cause(world);
    world.changed();
    const { code, printed } = await use('plan');
    if (code === 0)
      expect([failed, printed]).toEqual([
        expect.stringContaining('internal_cluster_id'),
        expect.stringContaining('cluster ids were not compared'),
      ]);
  });
});

it('says that a run which was taken over has nothing to compare with', async ({ onTestFinished }) => {
  const { use, other, events, end } = restart();
  onTestFinished(end);
  await use('run', { killedIn: 'await-boot' });
  expect(await use('resume --take-over', {}, other)).toMatchObject({ code: 0 });
  const message = expect.stringMatching(/^not compared with the previous state.* the run was taken over/);
  expect(events).toContainEqual(expect.objectContaining({ event: 'warning', message }));
});
