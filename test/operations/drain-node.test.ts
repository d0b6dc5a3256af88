import { afterEach, describe, expect, it, vi } from 'vitest';
import type { RunOptions } from '../../src/cluster/stored-runs/run-options.ts';
import type { StateName } from '../../src/cluster/stored-runs/state-name.ts';
import { compareVersions } from '../../src/versions/capabilities.ts';
import { crash } from './simulation/machine.ts';
import { endedOf, openScene, type Scene, type SceneOptions, statesOf } from './simulation/scene.ts';
import { versionOf } from './simulation/world.ts';

vi.mock('../../src/runs/reach/open-members.ts', async () => ({
  openMembers: (await import('./simulation/simulated-cluster.ts')).openSimulatedMembers,
}));
vi.mock('../../src/cluster/stored-runs/lock-record.ts', async (original) => ({
  ...(await original<typeof import('../../src/cluster/stored-runs/lock-record.ts')>()),
  thisOwner: (await import('./simulation/owner.ts')).thisSimulatedOwner,
}));

let current: Scene | undefined;
function open(more: Partial<RunOptions> = {}, sceneOptions: SceneOptions = {}): Scene {
  current = openScene({ ...sceneOptions, options: { kind: 'drain-node', nodes: ['mq2'], overrides: [], ...more } });
  current.world.queues.length = 0;
  return current;
}
afterEach(() => {
  expect(current?.world.violations).toEqual([]);
  current?.end();
});

const nodes = ({ world }: Scene) =>
  world.nodes.map(({ service, drained }) => `${service}${drained ? ' drained' : ''}`).join(', ');
const well = 'active, active, active';
const out = 'active, active drained, active';
const quorumQueue = (name: string, ...members: readonly string[]) =>
  ({ name, type: 'quorum', members, leader: members[0] ?? '' }) as const;

it('drains the node and releases the lock', async () => {
  const scene = open();
  scene.world.queues.push(quorumQueue('orders', 'rabbit@mq2', 'rabbit@mq1', 'rabbit@mq3'));
  expect(await scene.use('run')).toMatchObject({ code: 0 });
  expect(nodes(scene)).toBe(out);
  expect(scene.world.queues[0]?.leader).not.toBe('rabbit@mq2');
  expect(scene.world.parameters.size).toBe(0);
  expect(statesOf(scene)).toEqual([
    'gate',
    'await-quorum',
    'move-leaders',
    'drain',
    'verify-drain',
    'verify',
    'release',
  ]);
  expect(endedOf(scene)).toContain('rabbit@mq2 is drained, as confirmed by every other node');
  expect(endedOf(scene)).toContain('rabbitctl -n rabbit@mq2 revive');
});

it.each(['4.0.5-1', '3.10.8-1'])('does nothing the second time (%s)', async (old) => {
  const scene = open({}, { shape: { old, new: old, khepri: false } });
  scene.world.flags.push({ name: 'maintenance_mode_status', state: 'enabled', stability: 'stable' });
  await scene.use('run');
  const before = scene.world.revision;
  expect(await scene.use('run')).toMatchObject({ code: 0 });
  expect(endedOf(scene)).toContain('"outcome":"nothing-to-do","message":"rabbit@mq2 is already drained.');
  expect([scene.world.revision, nodes(scene)]).toEqual([before, out]);
});

it('refuses without changes if a queue would lose its majority', async () => {
  const scene = open();
  scene.world.queues.push(quorumQueue('pair', 'rabbit@mq1', 'rabbit@mq2'));
  const before = scene.world.revision;
  expect(await scene.use('run')).toMatchObject({ code: 69 });
  expect(endedOf(scene)).toContain('"outcome":"blocked"');
  expect([scene.world.revision, scene.world.parameters.size, nodes(scene)]).toEqual([before, 0, well]);
});

it('continues if the operator accepts that queues lose their majority', async () => {
  const scene = open({ overrides: ['unavailable-queues'] });
  scene.world.queues.push(quorumQueue('pair', 'rabbit@mq1', 'rabbit@mq2'));
  expect(await scene.use('run')).toMatchObject({ code: 0 });
  expect(nodes(scene)).toBe(out);
});

it('refuses if no other node can take over', async () => {
  const scene = open({ nodes: ['mq1'] }, { size: 1 });
  expect(await scene.use('run')).toMatchObject({ code: 69 });
  expect(scene.world.node('rabbit@mq1').drained).toBe(false);
});

it.each(['3.8.7-1', '3.8.9-1'])('is refused if there is no maintenance mode, or its flag is off (%s)', async (old) => {
  const scene = open({}, { shape: { old, new: old, khepri: false } });
  scene.world.flags.push({ name: 'maintenance_mode_status', state: 'disabled', stability: 'stable' });
  expect(compareVersions(versionOf(scene.world.node('rabbit@mq2')), '3.8.10')).toBeLessThan(0);
  expect(await scene.use('run')).toMatchObject({ code: 69 });
  expect(nodes(scene)).toBe(well);
});

it('is not blocked by an alarm', async () => {
  const scene = open();
  scene.world.alarms.add('memory rabbit@mq2');
  expect(await scene.use('run')).toMatchObject({ code: 0 });
});

describe('a run that dies', () => {
  const reached: readonly StateName[] = ['gate', 'await-quorum', 'drain', 'verify-drain', 'verify', 'release'];
  it.each(reached)('in %s can be resumed', async (state) => {
    const scene = open();
    expect(await scene.use('run', { killedIn: state })).toMatchObject({ killed: true });
    expect(await scene.use('resume')).toMatchObject({ code: 0 });
    expect(nodes(scene)).toBe(out);
    expect(scene.world.parameters.size).toBe(0);
    expect(scene.world.story.filter((line) => line.includes('is drained (tool)'))).toHaveLength(1);
  });

  it.each(reached.slice(0, -1))('in %s can be aborted: the node is back in service', async (state) => {
    const scene = open();
    await scene.use('run', { killedIn: state });
    expect(await scene.use('abort')).toMatchObject({ code: 76 });
    expect(nodes(scene)).toBe(well);
    expect(scene.world.parameters.size).toBe(0);
  });

  it('can be resumed from another machine', async () => {
    const scene = open();
    await scene.use('run', { killedIn: 'verify-drain' });
    expect(await scene.use('resume --take-over', {}, scene.other)).toMatchObject({ code: 0 });
    expect(nodes(scene)).toBe(out);
  });
});

it('keeps the node in service until another failed node is back', async () => {
  const scene = open();
  const third = scene.world.node('rabbit@mq3');
  let down = false;
  const dies = () => {
    if (!down) crash(scene.world, third, true);
    down = true;
  };
  expect(await scene.use('run', { meanwhile: { drain: dies } })).toMatchObject({ code: 75 });
  expect(scene.world.node('rabbit@mq2')).toMatchObject({ drained: false, service: 'active' });
  expect(endedOf(scene)).toContain('Current state: the node is in service and not drained');
  await scene.sleep(100);
  expect(await scene.use('resume')).toMatchObject({ code: 0 });
  expect(nodes(scene)).toBe(out);
});
