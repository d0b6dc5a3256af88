import { describe, expect, it, vi } from 'vitest';
import type { StateName } from '../../src/cluster/stored-runs/state-name.ts';
import { expectJoined, fourth, open, three } from './add-node-scene.ts';
import { expectRefused } from './simulation/expect-refused.ts';
import { killedAtAnyStep } from './simulation/killed-at-any-step.ts';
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

it('refuses --ram in a cluster with Khepri', async () => {
  const scene = open({ ram: true });
  scene.world.flags.push({ name: 'khepri_db', state: 'enabled', stability: 'stable' });
  expect(await scene.use('run')).toMatchObject({ code: 69 });
  expect(JSON.stringify(scene.events)).toContain('a cluster with Khepri has no RAM nodes');
});

it('removes the file that gives the node up, even if the record was cleared', async () => {
  const scene = open();
  const survivor = Object.assign(scene.world.node('rabbit@mq2'), { hasGivenUp: 'rabbit@mq4' });
  expect(await scene.use('run')).toMatchObject({ code: 0 });
  expect(survivor.hasGivenUp).toBeUndefined();
});

it('joins the node and releases the lock', async () => {
  const scene = open();
  expect(await scene.use('run')).toMatchObject({ code: 0 });
  expectJoined(scene);
  expect(statesOf(scene)).toEqual([
    'export',
    'gate',
    'reset',
    'join',
    'start-app',
    'await-rejoin',
    'verify',
    'release',
  ]);
  expect(endedOf(scene)).toContain('rabbit@mq4 is a member: all members see the same cluster');
});

it.each(['4.0.5-1', '3.8.9-1', '3.10.8-1'])(
  'accepts a short name, and does nothing the second time (%s)',
  async (old) => {
    const scene = open({ nodes: ['mq4'] }, old);
    expect(await scene.use('run')).toMatchObject({ code: 0, error: undefined });
    const before = scene.world.revision;
    expect(await scene.use('run')).toMatchObject({ code: 0 });
    expect(endedOf(scene)).toContain('"outcome":"nothing-to-do","message":"rabbit@mq4 is already a member');
    expect(scene.world.revision).toBe(before);
  },
);

describe('is refused without changes', () => {
  it('if it would lose queues', async () => {
    const scene = open();
    fourth(scene).ownQueues = ['orders'];
    await expectRefused(scene);
    expect(fourth(scene).ownQueues).toEqual(['orders']);
  });

  it('if its cookie differs', async () => {
    const scene = open();
    fourth(scene).cookie = 'another';
    await expectRefused(scene);
  });

  it.each(['unknown mq1', 'closed mq1:25672'])('if its machine cannot reach a member: %s', async (fault) => {
    const scene = open();
    fourth(scene).networkFaults.push(fault);
    await expectRefused(scene);
  });

  it('if a member cannot reach it', async () => {
    const scene = open();
    scene.world.node('rabbit@mq2').networkFaults.push('closed mq4:4369');
    await expectRefused(scene);
  });

  it('and counts the same blocker on two nodes once, as the plan does', async () => {
    const scene = open();
    for (const name of ['rabbit@mq1', 'rabbit@mq2']) scene.world.node(name).networkFaults.push('closed mq4:4369');
    await expectRefused(scene);
    expect(endedOf(scene)).toContain('the checks found 1 blocker"');
  });

  it('if RabbitMQ does not run there', async () => {
    const scene = open();
    fourth(scene).appStopped = true;
    await expectRefused(scene);
  });

  it('if it runs another series', async () => {
    const scene = open();
    const { broker } = fourth(scene);
    if (broker !== undefined) fourth(scene).broker = { ...broker, package: '3.13.7-1' };
    await expectRefused(scene);
  });

  it('if a member is down', async () => {
    const scene = open();
    scene.world.node('rabbit@mq3').appStopped = true;
    scene.world.changed();
    await expectRefused(scene);
  });
});

it('deletes the node’s queues if the operator allows it', async () => {
  const scene = open({ overrides: ['data-loss'] });
  fourth(scene).ownQueues = ['orders'];
  expect(await scene.use('run')).toMatchObject({ code: 0 });
  expectJoined(scene);
});

describe('with --sync-cookie', () => {
  const another = (): Scene => {
    const scene = open({ syncCookie: true });
    fourth(scene).cookie = 'another';
    return scene;
  };

  it('copies the cluster cookie without printing it', async () => {
    const scene = another();
    expect(await scene.use('run')).toMatchObject({ code: 0 });
    expectJoined(scene);
    expect(fourth(scene).cookie).toBe('one');
    expect(scene.world.story.join('\n')).not.toContain('secret cookie');
  });

  it('resumes a run that was killed in sync-cookie', async () => {
    const scene = another();
    await scene.use('run', { killedIn: 'sync-cookie' });
    expect(await scene.use('resume')).toMatchObject({ code: 0 });
    expectJoined(scene);
  });

  it('starts a broker that an earlier attempt left down', async () => {
    const scene = another();
    await scene.use('run', { killedOn: '"state":"sync-cookie"' });
    Object.assign(fourth(scene), { cookie: 'one', broker: undefined, service: 'inactive', registered: false });
    scene.world.changed();
    expect(await scene.use('resume')).toMatchObject({ code: 0 });
    expectJoined(scene);
  });
});

describe('a run that dies', () => {
  const reached: readonly StateName[] = ['gate', 'reset', 'join', 'start-app', 'await-rejoin', 'verify', 'release'];
  it.each(reached)('in %s can be resumed', async (state) => {
    const scene = open();
    expect(await scene.use('run', { killedIn: state })).toMatchObject({ killed: true });
    expect(await scene.use('resume')).toMatchObject({ code: 0 });
    expectJoined(scene);
    expect(scene.world.story.filter((line) => line.endsWith('rabbit@mq4: join_cluster'))).toHaveLength(1);
  });

  it('at any step can be resumed, from this or another machine', () => killedAtAnyStep(open, 3));

  it.each(['gate', 'reset', 'join', 'start-app'] as const)(
    'in %s can be aborted: the node runs, as a member or standalone',
    async (state) => {
      const scene = open();
      await scene.use('run', { killedIn: state });
      expect(await scene.use('abort')).toMatchObject({ code: 76 });
      expect(serves(fourth(scene))).toBe(true);
      expect(scene.world.parameters.size).toBe(0);
    },
  );
});

it('a failed join pauses with the tool output and the current state, and can be retried', async () => {
  const scene = open();
  fourth(scene).mishaps.add('join-fails');
  expect(await scene.use('run')).toMatchObject({ code: 75 });
  expect(endedOf(scene)).toContain('rabbitmqctl join_cluster failed on rabbit@mq4 with code 69');
  expect(endedOf(scene)).toContain('inconsistent_cluster');
  expect(endedOf(scene)).toContain('Current state: the node is reset and stopped');
  expect(await scene.use('resume')).toMatchObject({ code: 0 });
  expectJoined(scene);
});

it('detects that a join finished after the connection was lost', async () => {
  const scene = open();
  fourth(scene).mishaps.add('join-is-cut');
  expect(await scene.use('run')).toMatchObject({ code: 0 });
  expectJoined(scene);
});

it('refuses to ask the joining node about the cluster', async () => {
  const scene = open();
  for (const name of three) scene.world.nonMembers.add(name);
  scene.world.nonMembers.delete('rabbit@mq4');
  const { error } = await scene.use('run');
  expect(error?.message).toBe('this cluster has no members other than rabbit@mq4');
});
