import { describe, expect, it, vi } from 'vitest';
import type { StateName } from '../../src/cluster/stored-runs/state-name.ts';
import { ConfigError } from '../../src/errors.ts';
import { expectReplaced, mq1, mq2, mq3, mq4, open } from './replace-node-scene.ts';
import { expectRefused } from './simulation/expect-refused.ts';
import { killedAtAnyStep } from './simulation/killed-at-any-step.ts';
import { powerOff } from './simulation/machine.ts';
import { endedOf, type Scene, statesOf } from './simulation/scene.ts';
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

it.each(['4.0.5-1', '3.10.8-1', '3.8.9-1'])('grows, waits, and only then shrinks (%s)', async (old) => {
  const scene = open({}, old);
  expect(await scene.use('run')).toMatchObject({ code: 0, error: undefined });
  expectReplaced(scene);
  const all = statesOf(scene);
  expect(all.slice(0, 8)).toEqual([
    'export',
    'gate',
    'reset',
    'join',
    'start-app',
    'await-rejoin',
    'grow',
    'await-sync',
  ]);
  expect(all.indexOf('await-sync')).toBeLessThan(all.indexOf('shrink'));
  // A replica that is still synchronising cannot replace the old one.
  const { story } = scene.world;
  const at = (text: string) => story.findIndex((line) => line.includes(text));
  expect(at('"state":"await-sync","seconds"')).toBeLessThan(at('has no replica on rabbit@mq3'));
});

it('does not take the node for gone if no other member answers', async () => {
  const scene = open();
  for (const name of [mq1, mq2]) powerOff(scene.world, scene.world.node(name));
  expect(await scene.use('run')).toMatchObject({ code: 69 });
});

it('does nothing the second time', async () => {
  const scene = open();
  await scene.use('run');
  const before = scene.world.revision;
  expect(await scene.use('run')).toMatchObject({ code: 0 });
  expect(endedOf(scene)).toContain(
    '"outcome":"nothing-to-do","message":"rabbit@mq4 is already a member, and rabbit@mq3 has already left',
  );
  expect(scene.world.revision).toBe(before);
});

it('also replaces a dead node', async () => {
  const scene = open();
  scene.world.queues.splice(1, 1);
  scene.world.queues.splice(3, 1);
  powerOff(scene.world, scene.world.node(mq3));
  await expectRefused(scene);
  expect(await scene.useWith('run', { overrides: ['unreached-node'] })).toMatchObject({ code: 0 });
  expectReplaced(scene);
  expect(statesOf(scene)).not.toContain('drain');
});

describe('with a stream in use that has a replica on the dead node', () => {
  function openDead(release?: string): Scene {
    const scene = open({ overrides: ['unreached-node'] }, release);
    scene.world.queues.splice(1);
    scene.world.queues.push({ name: 'events', type: 'stream', members: [mq3, mq2, mq1], leader: mq2, isInUse: true });
    powerOff(scene.world, scene.world.node(mq3));
    return scene;
  }

  it('deletes that replica first', async () => {
    const scene = openDead();
    expect(await scene.use('run')).toMatchObject({ code: 0 });
    expectReplaced(scene);
  });

  it('adds the new replica after a kill between the two changes', async () => {
    const scene = openDead();
    expect(await scene.use('run', { killedIn: 'grow' })).toMatchObject({ killed: true });
    for (const queue of scene.world.queues) if (queue.type === 'stream') queue.members = [mq2, mq1];
    expect(await scene.use('resume')).toMatchObject({ code: 0 });
    expectReplaced(scene);
  });

  it('warns if RabbitMQ keeps that replica', async () => {
    const scene = openDead('3.10.8-1');
    expect(await scene.use('run')).toMatchObject({ code: 0 });
    expect(JSON.stringify(scene.events)).toMatch(/"warning".*these streams get no replica on the node[^"]*: events/);
    expect(scene.world.queues.map(({ members }) => members.includes(mq4))).toEqual([true, false]);
  });
});

it('replaces a dead node whose rebuilt machine has another host key', async () => {
  const scene = open();
  scene.world.queues.splice(1, 1);
  scene.world.queues.splice(3, 1);
  const loginError = new ConfigError('another host key');
  Object.assign(scene.world.node(mq3), { broker: undefined, service: 'inactive', registered: false, loginError });
  scene.world.changed();
  await expectRefused(scene);
  expect(await scene.useWith('run', { overrides: ['unreached-node'] })).toMatchObject({ code: 0 });
  expectReplaced(scene);
});

describe('is refused without changes', () => {
  it('if classic queues are on the old node alone: each is named', async () => {
    const scene = open();
    scene.world.queues.push({ name: 'lonely', type: 'classic', members: [mq3], leader: mq3 });
    await expectRefused(scene);
    const [only] = scene.events.filter((event) => event.event === 'verdict' && event.check === 'only-copy');
    expect(JSON.stringify(only)).toContain('lonely (classic');
    expect(JSON.stringify(only)).not.toContain('single');
  });

  it('if the only replica of a queue is on a node that is dead', async () => {
    const scene = open({ overrides: ['unreached-node'] });
    powerOff(scene.world, scene.world.node(mq3));
    await expectRefused(scene);
  });

  it('if the new node would lose queues', async () => {
    const scene = open();
    scene.world.node(mq4).ownQueues = ['of-its-own'];
    await expectRefused(scene);
  });

  it('if a queue has no majority', async () => {
    const scene = open();
    Object.assign(scene.world.node(mq1), { appStopped: true });
    scene.world.changed();
    await expectRefused(scene);
  });
});

describe('by a node that is already a member', () => {
  const refusal = (scene: Scene) =>
    scene.events.flatMap((event) =>
      event.event === 'verdict' && event.check === 'replacement' ? [event.message] : [],
    )[0];

  it('is refused, because it would only remove a node', async () => {
    const scene = open({ nodes: [mq3, mq2] });
    await expectRefused(scene);
    expect(refusal(scene)).toContain(
      'rabbit@mq2 is already a member: it cannot replace rabbit@mq3, and the cluster would have 2 nodes',
    );
  });

  it('continues if an earlier replace-node run added that node', async () => {
    const scene = open();
    await scene.use('run', { killedIn: 'await-sync' });
    expect(await scene.use('abort')).toMatchObject({ code: 76 });
    expect(scene.world.nonMembers.size).toBe(0);
    expect(await scene.use('run')).toMatchObject({ code: 0 });
    expectReplaced(scene);
  });

  it('continues if the lock was removed but the stored plan shows such a run', async () => {
    const scene = open();
    await scene.use('run', { killedIn: 'await-sync' });
    scene.world.parameters.delete('rabbitctl_lock');
    expect(await scene.use('run', {}, scene.other)).toMatchObject({ code: 0 });
    expectReplaced(scene);
  });

  it('is refused again once that run has finished', async () => {
    const scene = open();
    expect(await scene.use('run')).toMatchObject({ code: 0 });
    scene.world.nonMembers.delete(mq3);
    Object.assign(scene.world.node(mq3), {
      appStopped: false,
      service: 'active',
      broker: scene.world.node(mq1).broker,
    });
    scene.world.changed();
    await expectRefused(scene);
    expect(refusal(scene)).toContain('rabbit@mq4 is already a member');
  });
});

it('rejects the same node twice', async () => {
  expect((await open({ nodes: [mq3, mq3] }).use('run')).error?.message).toBe(
    'the old node and the new one are the same',
  );
});

it('rejects an old node that is not a member', async () => {
  const scene = open();
  scene.world.nonMembers.add(mq3);
  scene.world.queues.length = 0;
  expect((await scene.use('run')).error?.message).toBe('rabbit@mq3 is not a member of simulated');
});

it('also replicates a queue that is declared on the old node meanwhile', async () => {
  const scene = open();
  const declare = () => scene.world.queues.push({ name: 'late', type: 'quorum', members: [mq3, mq1], leader: mq3 });
  expect(await scene.use('run', { meanwhile: { 'await-sync': declare } })).toMatchObject({ code: 0 });
  expectReplaced(scene);
});

it('pauses if a queue whose only replica was on the old node is missing afterwards', async () => {
  const scene = open();
  const lose = () => scene.world.queues.splice(1, 1);
  expect(await scene.use('run', { meanwhile: { shrink: lose } })).toMatchObject({ code: 75 });
  expect(endedOf(scene)).toMatch(/"reason":"verify".*single/);
});

describe('a run that dies', () => {
  const reached: readonly StateName[] = [
    'reset',
    'join',
    'grow',
    'await-sync',
    'shrink',
    'drain',
    'stop-app',
    'leave',
    'verify',
  ];
  it.each(reached)('in %s can be resumed', async (state) => {
    const scene = open();
    expect(await scene.use('run', { killedIn: state })).toMatchObject({ killed: true });
    expect(await scene.use('resume')).toMatchObject({ code: 0 });
    expectReplaced(scene);
  });

  it('at any step can be resumed, from this or another machine', () => killedAtAnyStep(open, 9));

  it.each(['grow', 'await-sync', 'drain'] as const)(
    'in %s can be aborted: both are members in service',
    async (state) => {
      const scene = open();
      await scene.use('run', { killedIn: state });
      expect(await scene.use('abort')).toMatchObject({ code: 76 });
      expect(scene.world.nodes.every((node) => serves(node) && !node.drained)).toBe(true);
      expect(scene.world.parameters.size).toBe(0);
    },
  );
});
