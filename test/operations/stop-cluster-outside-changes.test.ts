import { afterEach, describe, expect, it, vi } from 'vitest';
import type { RunOptions } from '../../src/cluster/stored-runs/run-options.ts';
import { powerOff, startBroker } from './simulation/machine.ts';
import { endedOf, openScene, type Scene, type SceneOptions } from './simulation/scene.ts';
import { serves } from './simulation/world.ts';

vi.mock('node:fs/promises', () => import('./simulation/files-at-once.ts'));
vi.mock('../../src/runs/reach/open-members.ts', async () => {
  const cluster = await import('./simulation/simulated-cluster.ts');
  return { openMembers: cluster.openSimulatedMembers, openOutsiders: cluster.openSimulatedOutsiders };
});
vi.mock('../../src/cluster/stored-runs/lock-record.ts', async (original) => ({
  ...(await original<typeof import('../../src/cluster/stored-runs/lock-record.ts')>()),
  thisOwner: (await import('./simulation/owner.ts')).thisSimulatedOwner,
}));

// Outside changes to the cluster between a stop and a start.

let current: Scene | undefined;
function open(kind: RunOptions['kind'], more: SceneOptions = {}): Scene {
  current = openScene({ ...more, options: { kind, overrides: [], ...more.options } });
  return current;
}
afterEach(() => {
  expect(current?.world.violations).toEqual([]);
  current?.end();
});

const moments = ({ world }: Scene, what: RegExp) => world.story.flatMap((line) => what.exec(line)?.[1] ?? []);
const start: Partial<RunOptions> = { kind: 'start-cluster' };

function expectStarted(scene: Scene): void {
  expect(scene.world.nodes.every(serves)).toBe(true);
  expect(scene.world.nodes.flatMap(({ stopRecord }) => stopRecord ?? [])).toEqual([]);
  expect(scene.world.parameters.size).toBe(0);
}

it('abort lets a stopping node stop, then starts it again', async () => {
  const scene = open('stop-cluster');
  await scene.use('run', { killedOn: '"reason":"stopping RabbitMQ' });
  expect(scene.world.nodes.map(({ service }) => service)).toContain('deactivating');
  expect(await scene.use('abort')).toMatchObject({ code: 76 });
  expectStarted(scene);
});

it('does not mistake a refused login for a stopped cluster', async () => {
  const scene = open('start-cluster');
  const node = scene.world.node('rabbit@mq2');
  powerOff(scene.world, node);
  Object.assign(node, { on: true });
  for (const { name } of scene.world.nodes) scene.world.node(name).api = 'refuses';
  const before = scene.world.revision;
  expect((await scene.use('run')).error).toMatchObject({ name: 'LoginRefused' });
  expect(scene.world.revision).toBe(before);
});

it('ignores the stop record of a node that was since started manually', async () => {
  const scene = open('stop-cluster');
  await scene.use('run');
  const { nodes, queues } = scene.world;
  for (const node of nodes) node.startedSince = true;
  queues.splice(0, 1);
  expect(await scene.useWith('run', start)).toMatchObject({ code: 0 });
  expect(
    moments(scene, /"(not compared)"/).length +
      scene.events.filter((event) => event.event === 'note' && event.message.includes('not compared')).length,
  ).toBeGreaterThan(0);
});

it('does not report success if a broker was started during the stop', async () => {
  const scene = open('stop-cluster');
  const back = () => {
    const node = scene.world.nodes.find(({ service, broker }) => service === 'inactive' && broker === undefined);
    if (node !== undefined) startBroker(scene.world, node, undefined);
  };
  expect(await scene.use('run', { meanwhile: { verify: back } })).toMatchObject({ code: 75 });
  expect(endedOf(scene)).toContain('is not down');
});

describe('a lock restored with the data of a cold backup', () => {
  const restored = async () => {
    const scene = open('stop-cluster');
    await scene.use('run');
    const held = { run: 'of-then', kind: 'backup', members: scene.world.nodes.map(({ name }) => name), paused: false };
    const owner = { user: 'ops', host: 'elsewhere', pid: 1 };
    scene.world.parameters.set('rabbitctl_lock', {
      ...held,
      owner,
      started: '2026-05-01T00:00:00Z',
      beat: 3,
      heartbeat: '',
    });
    return scene;
  };

  it('is removed by start-cluster, even after a kill and resume', async () => {
    const scene = await restored();
    for (const node of scene.world.nodes) node.restored = true;
    expect(await scene.useWith('run', start, { killedIn: 'await-boot' })).toMatchObject({ killed: true });
    expect(await scene.useWith('resume', start)).toMatchObject({ code: 0 });
    expectStarted(scene);
    expect(scene.world.nodes.some((node) => node.restored)).toBe(false);
  });

  it('counts as the lock of an active run if no data was restored', async () => {
    const scene = await restored();
    expect(await scene.useWith('run', start)).toMatchObject({ code: 0 });
    expect(scene.world.parameters.has('rabbitctl_lock')).toBe(true);
  });
});

it.each([
  [true, 'every named node of simulated (rabbit@mq1, rabbit@mq2, rabbit@mq3) is already stopped'],
  [false, 'every node of simulated is already stopped'],
])('claims that every node is stopped only if it knows the members (Khepri: %s)', async (khepri, message) => {
  const scene = open('stop-cluster', { shape: { old: '4.2.3-1', new: '4.2.3-1', khepri } });
  for (const node of scene.world.nodes) powerOff(scene.world, node);
  for (const node of scene.world.nodes) node.on = true;
  expect(await scene.use('run')).toMatchObject({ code: 0 });
  expect(endedOf(scene)).toContain(message);
  expect(scene.events.some((event) => event.event === 'verdict' && event.check === 'members')).toBe(khepri);
});

describe('with Khepri and a member that the config file does not list', () => {
  const third = 'rabbit@mq3';
  const stopped = async () => {
    const scene = open('stop-cluster', { shape: { old: '4.2.3-1', new: '4.2.3-1', khepri: true } });
    scene.world.unlisted.add(third);
    await scene.use('run');
    return scene;
  };

  it('a resume starts that member, although a boot has outdated the stop record', async () => {
    const scene = await stopped();
    await scene.useWith('run', start, { killedIn: 'start-all' });
    for (const node of scene.world.nodes) node.startedSince = true;
    expect(await scene.useWith('resume', start)).toMatchObject({ code: 0 });
    expectStarted(scene);
  });

  it('a resume pauses if a later stop record no longer lists that member', async () => {
    const scene = await stopped();
    await scene.useWith('run', start, { killedIn: 'start-all' });
    for (const node of scene.world.nodes) {
      const record = JSON.parse(node.stopRecord ?? '');
      node.stopRecord = JSON.stringify({ ...record, order: record.order.filter((name: string) => name !== third) });
    }
    expect(await scene.useWith('resume', start)).toMatchObject({ code: 75 });
    expect(endedOf(scene)).toContain(`${third} is no longer a member`);
    expect(scene.world.node(third).service).toBe('inactive');
  });

  it('a start that did not know that member says so, and the next one starts it', async () => {
    const scene = await stopped();
    for (const node of scene.world.nodes) node.stopRecord = undefined;
    expect(await scene.useWith('run', start)).toMatchObject({ code: 75 });
    expect(await scene.useWith('resume', start)).toMatchObject({ code: 0 });
    expect(moments(scene, /"warning".*"message":"([^"]+)"/)).toEqual([
      `the plan did not know ${third}, so this run did not start it. Start the other members: rabbitctl start-cluster`,
    ]);
    expect(await scene.useWith('run', start)).toMatchObject({ code: 0 });
    expectStarted(scene);
  });
});

it('does not call a node untouched that it has started in parallel with one that fails', async () => {
  const scene = open('stop-cluster', { shape: { old: '4.2.3-1', new: '4.2.3-1', khepri: true } });
  await scene.use('run');
  const last = moments(scene, /(\S+) is stopped$/).at(-1) ?? '';
  scene.world.node(last).mishaps.add('boot-fails');
  expect(await scene.useWith('run', start)).toMatchObject({ code: 75 });
  expect(endedOf(scene)).toContain(`the broker of ${last} failed to start`);
  expect(scene.events.findLast(({ event }) => event === 'ended')).toMatchObject({
    nodes: { 'rabbit@mq1': 'half-way', 'rabbit@mq2': 'half-way', 'rabbit@mq3': 'half-way' },
  });
});
