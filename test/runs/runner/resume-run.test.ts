import { afterEach, expect, it, vi } from 'vitest';
import { toStored } from '../../../src/checks/preflight/verdict.ts';
import { lockParameter } from '../../../src/cluster/stored-runs/lock-record.ts';
import { CheckFailed, Locked } from '../../../src/errors.ts';
import { leftoverHoldWarnings } from '../../../src/operations/rolling-upgrade/leftover-holds.ts';
import { recordedRuns } from '../../../src/runs/records/journal.ts';
import { useTool } from '../../operations/simulation/operator.ts';
import { openScene, type Scene, type SceneOptions } from '../../operations/simulation/scene.ts';

vi.mock('node:fs/promises', () => import('../../operations/simulation/files-at-once.ts'));
vi.mock('../../../src/runs/reach/open-members.ts', async () => ({
  openMembers: (await import('../../operations/simulation/simulated-cluster.ts')).openSimulatedMembers,
}));
vi.mock('../../../src/cluster/stored-runs/lock-record.ts', async (original) => ({
  ...(await original<typeof import('../../../src/cluster/stored-runs/lock-record.ts')>()),
  thisOwner: (await import('../../operations/simulation/owner.ts')).thisSimulatedOwner,
}));

let scene: Scene | undefined;
const open = (options: SceneOptions = {}): Scene => {
  scene = openScene(options);
  return scene;
};
afterEach(() => {
  expect(scene?.world.violations).toEqual([]);
  scene?.end();
});

/** The events reported on a desk, in order: `rabbit@mq1 drain`. */
const states = ({ world }: Scene) =>
  world.story.flatMap((line) => {
    const [, node = 'cluster', state] = /"event":"state",(?:"node":"([^"]+)",)?"state":"([^"]+)"/.exec(line) ?? [];
    return state === undefined ? [] : [`${node} ${state}`];
  });

it('fails if there is no run to resume', async () => {
  const { error } = await open().use('resume');
  expect(error).toBeInstanceOf(CheckFailed);
  expect(error?.message).toBe('there is no unfinished rolling-upgrade of this cluster');
});

it('finishes a killed run, based on the actual state of the node', async () => {
  const { use, world } = open();
  expect(await use('run', { killedIn: 'prove-down' })).toMatchObject({ killed: true });
  const before = states({ world } as Scene).length;
  expect(await use('resume')).toMatchObject({ code: 0 });
  const after = states({ world } as Scene).slice(before);
  expect(after.slice(0, 2)).toEqual(['rabbit@mq3 prove-down', 'rabbit@mq3 install']);
  expect(after.filter((state) => state.endsWith(' stop'))).toEqual(['rabbit@mq1 stop', 'rabbit@mq2 stop']);
});

it('starts the node that is down though another one cannot download its packages', async () => {
  const { use, world } = open();
  const [first, second] = [world.node('rabbit@mq3'), world.node('rabbit@mq1')];
  first.mishaps.add('boot-fails');
  expect(await use('run')).toMatchObject({ code: 75 });
  first.mishaps.clear();
  second.mishaps.add('stage-fails');
  expect(await use('resume')).toMatchObject({ code: 75 });
  expect(first).toMatchObject({ service: 'active', broker: { package: world.shape.new } });
  expect(await use('resume')).toMatchObject({ code: 0 });
});

it('downloads missing packages again for a stopped node, and needs no repository if none are missing', async () => {
  const { use, world } = open();
  const first = world.node('rabbit@mq3');
  first.mishaps.add('install-fails-early');
  expect(await use('run')).toMatchObject({ code: 75 });
  first.staged = undefined;
  first.mishaps.add('install-fails-early');
  expect(await use('resume')).toMatchObject({ code: 75 });
  expect(first.staged).toBe(world.shape.new);
  first.mishaps.add('stage-fails');
  expect(await use('resume')).toMatchObject({ code: 0 });
});

it('handles the out-of-service node first, regardless of the order', async () => {
  const { use, world, other, one } = open();
  await use('run', { killedIn: 'await-catchup' });
  await use('resume', { killedIn: 'prove-down' });
  // The other desk has no journal, so it treats both nodes as unfinished.
  expect(await use('resume --take-over', {}, other)).toMatchObject({ code: 0 });
  const taken = world.story.findIndex((line) => line.includes('other: resume'));
  expect(world.story.slice(taken).find((line) => line.includes('"event":"state","node"'))).toContain('rabbit@mq1');
  expect(one.host).toBe('one');
});

it("from another machine needs --take-over, and waits until the owner's heartbeat has stopped", async () => {
  const { use, other, world } = open();
  await use('run', { killedIn: 'await-boot' });
  const refused = await use('resume', {}, other);
  expect(refused.error).toBeInstanceOf(Locked);
  expect(refused.error?.message).toContain('has locked this cluster: ops on one');
  const begun = world.timeline.now();
  expect(await use('resume --take-over', {}, other)).toMatchObject({ code: 0 });
  expect(world.timeline.now() - begun).toBeGreaterThan(25_000);
});

it('is refused while the owner is alive', async () => {
  const { world, one, other, use, sleep } = open({ options: { soak: 120 } });
  const options = { kind: 'upgrade', target: world.shape.new } as Parameters<typeof useTool>[3];
  const scene = { ...options, soak: 120, parallelStage: 5, timeouts: {}, packages: 'apt', hold: false } as const;
  const first = useTool(
    world,
    one,
    'run',
    { ...scene, coldBackup: false, overrides: [], featureFlags: 'leave', khepri: false },
    {},
  );
  await sleep(60);
  const { error } = await use('resume --take-over', {}, other);
  expect(error).toBeInstanceOf(Locked);
  expect(error?.message).toMatch(/is still active: ops on one is running it/);
  expect(await world.timeline.until(first.ending)).toMatchObject({ code: 0 });
});

it('a disconnected owner notices the takeover and changes nothing more', async () => {
  // In some steps the lost connection pauses the owner at once. It must notice the takeover in one where it waits.
  let end = '';
  for (let cutAt = 170; cutAt < 230 && !end.includes('"reason":"lock"'); cutAt += 3) {
    const { world, one, other, use, sleep } = open();
    const options = { kind: 'upgrade', target: world.shape.new, soak: 0, parallelStage: 5, timeouts: {} } as const;
    const asked = {
      ...options,
      packages: 'apt',
      hold: false,
      coldBackup: false,
      overrides: [],
      khepri: false,
    } as const;
    const first = useTool(world, one, 'run', { ...asked, featureFlags: 'leave' }, { cutAt, cutFor: 60_000 });
    await world.timeline.until(first.life.cut);
    await sleep(1);
    const second = await use('resume --take-over', {}, other);
    const { code, error } = await world.timeline.until(first.ending);
    expect(second).toMatchObject({ code: 0 });
    expect({ code, error }).toEqual({ code: 75, error: undefined });
    end = world.story.findLast((line) => line.includes('one: {"event":"ended"')) ?? '';
  }
  expect(end).toContain('"reason":"lock"');
});

it('resumes a run whose lock is gone only on explicit request', async () => {
  const { use, world, one } = open();
  await use('run', { killedIn: 'install' });
  world.parameters.clear();
  const { error } = await use('resume');
  expect(error).toBeInstanceOf(CheckFailed);
  expect(error?.message).toMatch(/^the lock of run \S+ is gone from the cluster$/);
  const [{ plan } = { plan: undefined }] = recordedRuns(one.stateDirectory);
  const now = plan?.nodes.map((node, index) => ({ ...node, held: index === 0 })) ?? [];
  const warned = plan && leftoverHoldWarnings(one.stateDirectory, { ...plan, nodes: now });
  expect(warned?.map(toStored)).toMatchObject([
    { level: 'warning', message: expect.stringContaining(`held on ${now[0]?.name}. `) },
  ]);
  expect(plan && leftoverHoldWarnings(one.stateDirectory, plan)).toEqual([]);
  expect(await use('resume --take-over')).toMatchObject({ code: 0 });
});

it('only completes the journal if the process died after its last action', async () => {
  const { use, world } = open();
  await use('run', { killedIn: 'release' });
  world.parameters.delete(lockParameter);
  expect(await use('resume')).toMatchObject({ code: 0 });
});

it('does not downgrade a node that already has a newer version', async () => {
  const { use, world } = open();
  await use('run', { killedIn: 'gate' });
  for (const { disk } of world.nodes) disk.version = '4.1.0-1';
  expect(await use('resume')).toMatchObject({ code: 75 });
  const ended = world.story.findLast((line) => line.includes('"event":"ended"'));
  expect(ended).toContain('has 4.1.0-1, and this run would install 4.0.9-1: a downgrade');
  expect(world.nodes.map(({ drained, service }) => `${drained} ${service}`)).toEqual(Array(3).fill('false active'));
});

it('records an unreachable node as possibly half-way', async () => {
  const { use, world } = open();
  await use('run', { killedIn: 'prove-down' });
  for (const node of world.nodes) node.sshCut = node.name !== 'rabbit@mq1';
  expect(await use('resume')).toMatchObject({ code: 75 });
  const ended = world.story.findLast((line) => line.includes('"event":"ended"'));
  expect(ended).toContain('"nodes":{"rabbit@mq3":"half-way","rabbit@mq1":"to-do","rabbit@mq2":"half-way"}');
});
