import { describe, expect, it, vi } from 'vitest';
import type { StateName } from '../../src/cluster/lock/state-name.js';
import { expectJoined, fourth, open, three } from './add-node-scene.js';
import { expectRefused } from './simulation/expect-refused.js';
import { killedAtAnyStep } from './simulation/killed-at-any-step.js';
import { endedOf, type Scene, statesOf } from './simulation/scene.js';
import { serves } from './simulation/world.js';

vi.mock('node:fs/promises', () => import('./simulation/files-at-once.js'));
vi.mock('../../src/operations/engine/open-members.js', async () => {
  const cluster = await import('./simulation/simulated-cluster.js');
  return { openMembers: cluster.openSimulatedMembers, openOutsiders: cluster.openSimulatedOutsiders };
});
vi.mock('../../src/cluster/lock/lock-record.js', async (original) => ({
  ...(await original<typeof import('../../src/cluster/lock/lock-record.js')>()),
  thisOwner: (await import('./simulation/owner.js')).thisSimulatedOwner,
}));

it('refuses --ram in a cluster with Khepri', async () => {
  const of = open({ ram: true });
  of.world.flags.push({ name: 'khepri_db', state: 'enabled', stability: 'stable' });
  expect(await of.use('run')).toMatchObject({ code: 69 });
  expect(JSON.stringify(of.told)).toContain('a cluster with Khepri has no RAM nodes');
});

it('joins the node and releases the lock', async () => {
  const of = open();
  expect(await of.use('run')).toMatchObject({ code: 0 });
  expectJoined(of);
  expect(statesOf(of)).toEqual(['export', 'gate', 'reset', 'join', 'start-app', 'await-rejoin', 'verify', 'release']);
  expect(endedOf(of)).toContain('rabbit@mq4 is a member: all members see the same cluster');
});

it.each(['4.0.5-1', '3.8.9-1', '3.10.8-1'])(
  'accepts a short name, and does nothing the second time (%s)',
  async (old) => {
    const of = open({ nodes: ['mq4'] }, old);
    expect(await of.use('run')).toMatchObject({ code: 0, error: undefined });
    const before = of.world.revision;
    expect(await of.use('run')).toMatchObject({ code: 0 });
    expect(endedOf(of)).toContain('"outcome":"nothing-to-do","message":"rabbit@mq4 is already a member');
    expect(of.world.revision).toBe(before);
  },
);

describe('is refused without changes', () => {
  it('if it would lose queues', async () => {
    const of = open();
    fourth(of).ownQueues = ['orders'];
    await expectRefused(of);
    expect(fourth(of).ownQueues).toEqual(['orders']);
  });

  it('if its cookie differs', async () => {
    const of = open();
    fourth(of).cookie = 'another';
    await expectRefused(of);
  });

  it.each(['unknown mq1', 'closed mq1:25672'])('if its machine cannot reach a member: %s', async (way) => {
    const of = open();
    fourth(of).ways.push(way);
    await expectRefused(of);
  });

  it('if a member cannot reach it', async () => {
    const of = open();
    of.world.node('rabbit@mq2').ways.push('closed mq4:4369');
    await expectRefused(of);
  });

  it('and counts the same blocker on two nodes once, as the plan does', async () => {
    const of = open();
    for (const name of ['rabbit@mq1', 'rabbit@mq2']) of.world.node(name).ways.push('closed mq4:4369');
    await expectRefused(of);
    expect(endedOf(of)).toContain('the checks found 1 blocker"');
  });

  it('if RabbitMQ does not run there', async () => {
    const of = open();
    fourth(of).appStopped = true;
    await expectRefused(of);
  });

  it('if it runs another series', async () => {
    const of = open();
    const { broker } = fourth(of);
    if (broker !== undefined) fourth(of).broker = { ...broker, package: '3.13.7-1' };
    await expectRefused(of);
  });

  it('if a member is down', async () => {
    const of = open();
    of.world.node('rabbit@mq3').appStopped = true;
    of.world.changed();
    await expectRefused(of);
  });
});

it('deletes queues of the node when the operator says so', async () => {
  const of = open({ overrides: ['data-loss'] });
  fourth(of).ownQueues = ['orders'];
  expect(await of.use('run')).toMatchObject({ code: 0 });
  expectJoined(of);
});

describe('with --sync-cookie', () => {
  const another = (): Scene => {
    const of = open({ syncCookie: true });
    fourth(of).cookie = 'another';
    return of;
  };

  it('copies the cluster cookie without printing it', async () => {
    const of = another();
    expect(await of.use('run')).toMatchObject({ code: 0 });
    expectJoined(of);
    expect(fourth(of).cookie).toBe('one');
    expect(of.world.story.join('\n')).not.toContain('secret cookie');
  });

  it('resumes a run that was killed in sync-cookie', async () => {
    const of = another();
    await of.use('run', { killedIn: 'sync-cookie' });
    expect(await of.use('resume')).toMatchObject({ code: 0 });
    expectJoined(of);
  });

  it('a broker that is down after an earlier try is started', async () => {
    const of = another();
    await of.use('run', { killedOn: '"state":"sync-cookie"' });
    Object.assign(fourth(of), { cookie: 'one', broker: undefined, service: 'inactive', registered: false });
    of.world.changed();
    expect(await of.use('resume')).toMatchObject({ code: 0 });
    expectJoined(of);
  });
});

describe('a run that dies', () => {
  const reached: readonly StateName[] = ['gate', 'reset', 'join', 'start-app', 'await-rejoin', 'verify', 'release'];
  it.each(reached)('in %s can be resumed', async (state) => {
    const of = open();
    expect(await of.use('run', { killedIn: state })).toMatchObject({ killed: true });
    expect(await of.use('resume')).toMatchObject({ code: 0 });
    expectJoined(of);
    expect(of.world.story.filter((line) => line.endsWith('rabbit@mq4: join_cluster'))).toHaveLength(1);
  });

  it('at any step can be resumed, from this or another machine', { timeout: 120_000 }, () => killedAtAnyStep(open, 3));

  it.each(['gate', 'reset', 'join', 'start-app'] as const)(
    'in %s can be aborted: the node runs, as a member or standalone',
    async (state) => {
      const of = open();
      await of.use('run', { killedIn: state });
      expect(await of.use('abort')).toMatchObject({ code: 76 });
      expect(serves(fourth(of))).toBe(true);
      expect(of.world.parameters.size).toBe(0);
    },
  );
});

it('a failed join pauses with the tool output and the current state, and can be retried', async () => {
  const of = open();
  fourth(of).mishaps.add('join-fails');
  expect(await of.use('run')).toMatchObject({ code: 75 });
  expect(endedOf(of)).toContain('rabbitmqctl join_cluster failed on rabbit@mq4 with code 69');
  expect(endedOf(of)).toContain('inconsistent_cluster');
  expect(endedOf(of)).toContain('Current state: the node is reset and stopped');
  expect(await of.use('resume')).toMatchObject({ code: 0 });
  expectJoined(of);
});

it('detects that a join finished after the connection was lost', async () => {
  const of = open();
  fourth(of).mishaps.add('join-is-cut');
  expect(await of.use('run')).toMatchObject({ code: 0 });
  expectJoined(of);
});

it('refuses to ask the joining node about the cluster', async () => {
  const of = open();
  for (const name of three) of.world.strangers.add(name);
  of.world.strangers.delete('rabbit@mq4');
  const { error } = await of.use('run');
  expect(error?.message).toBe('this cluster has no members other than rabbit@mq4');
});
