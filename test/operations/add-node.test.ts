import { afterEach, describe, expect, it, vi } from 'vitest';
import type { StateName } from '../../src/cluster/lock/state-name.js';
import { Unavailable } from '../../src/errors.js';
import { addNode } from '../../src/operations/add-node/procedure.js';
import type { Plan } from '../../src/operations/engine/plan.js';
import type { RunOptions } from '../../src/operations/engine/run-options.js';
import { expectRefused } from './simulation/expect-refused.js';
import { killedAtAnyStep } from './simulation/killed-at-any-step.js';
import { endedOf, openScene, type Scene, statesOf } from './simulation/scene.js';
import { type SimulatedNode, type SimulatedQueue, serves } from './simulation/world.js';

vi.mock('node:fs/promises', () => import('./simulation/files-at-once.js'));
vi.mock('../../src/operations/engine/open-members.js', async () => {
  const cluster = await import('./simulation/simulated-cluster.js');
  return { openMembers: cluster.openSimulatedMembers, openOutsiders: cluster.openSimulatedOutsiders };
});
vi.mock('../../src/cluster/lock/lock-record.js', async (original) => ({
  ...(await original<typeof import('../../src/cluster/lock/lock-record.js')>()),
  thisOwner: (await import('./simulation/owner.js')).thisSimulatedOwner,
}));

let scene: Scene | undefined;
/** Three members and a standalone fourth node. */
function open(more: Partial<RunOptions> = {}, old = '4.0.5-1'): Scene {
  scene = openScene({
    ...{ size: 4, shape: { old, new: old, khepri: false } },
    options: { kind: 'add-node', nodes: ['rabbit@mq4'], overrides: [], ...more },
  });
  scene.world.queues.length = 0;
  scene.world.queues.push({ name: 'q', type: 'quorum', members: three, leader: 'rabbit@mq1' });
  scene.world.strangers.add('rabbit@mq4');
  return scene;
}
afterEach(() => {
  expect(scene?.world.violations).toEqual([]);
  scene?.end();
});

const three = ['rabbit@mq1', 'rabbit@mq2', 'rabbit@mq3'];
const fourth = ({ world }: Scene): SimulatedNode => world.node('rabbit@mq4');

function expectJoined(of: Scene): void {
  expect(of.world.strangers.size).toBe(0);
  expect(of.world.nodes.every(serves)).toBe(true);
  expect(of.world.parameters.size).toBe(0);
}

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

describe('replicas', () => {
  const queues = (of: Scene) => Object.fromEntries(of.world.queues.map(({ name, members }) => [name, members.length]));
  const withStream = (more: Partial<RunOptions> = {}): Scene => {
    const of = open(more);
    of.world.queues.push({ name: 'log', type: 'stream', members: ['rabbit@mq1'], leader: 'rabbit@mq1' });
    return of;
  };

  it('are added with --with-replicas, even if the node is already a member', async () => {
    const of = withStream();
    expect(await of.use('run')).toMatchObject({ code: 0 });
    expect(queues(of)).toEqual({ q: 3, log: 1 });
    const { hint, afterwards } = JSON.parse(endedOf(of).replace(/^.*?: /, ''));
    expect(hint).toContain('  rabbitctl add-node --with-replicas rabbit@mq4\n');
    expect(hint).toContain('  rabbitctl grow rabbit@mq4 all\n');
    expect(hint).toContain('  rabbitctl add_replica log rabbit@mq4\n');
    expect(afterwards).toMatchObject({
      ...{ membersBefore: three, membersAfter: [...three, 'rabbit@mq4'], mayFail: 0 },
      noMajorityToSpare: { count: 1, names: ['log'] },
    });
    expect(await of.useWith('run', { withReplicas: true })).toMatchObject({ code: 0 });
    expect(queues(of)).toEqual({ q: 4, log: 2 });
    expect(endedOf(of)).not.toContain('has no replica yet');
    expect(of.world.story.filter((line) => line.endsWith('rabbit@mq4: reset'))).toHaveLength(1);
    await of.useWith('run', { withReplicas: true });
    expect(endedOf(of)).toContain('nothing-to-do');
  });

  it('are not assumed to exist if the queues cannot be listed', async () => {
    const of = open();
    expect(await of.use('run')).toMatchObject({ code: 0 });
    const cutShort = () => {
      throw new Unavailable('the list of queues was cut short');
    };
    of.world.queues.unshift(
      Object.defineProperty({ ...of.world.queues[0] } as SimulatedQueue, 'name', { get: cutShort }),
    );
    expect(await of.useWith('run', { withReplicas: true })).toMatchObject({ code: 69 });
    of.world.queues.shift();
  });

  it('are added on resume if the run asked for them', async () => {
    const of = withStream({ withReplicas: true });
    await of.use('run', { killedIn: 'grow' });
    expect(await of.use('resume --take-over', {}, of.other)).toMatchObject({ code: 0 });
    expect(queues(of)).toEqual({ q: 4, log: 2 });
  });

  it('are offered at a prompt if any are missing', async () => {
    const asked: string[] = [];
    const answer = (yes: boolean) => async (question: string) => {
      asked.push(question);
      return yes;
    };
    const plan = {
      options: { kind: 'add-node' },
      nodes: [{ name: 'rabbit@mq4' }],
      replicasMissing: 2,
    } as unknown as Plan;
    expect((await addNode.choose?.(plan, answer(true)))?.options.withReplicas).toBe(true);
    expect(await addNode.choose?.(plan, answer(false))).toBe(plan);
    expect(asked).toHaveLength(2);
    await addNode.choose?.({ ...plan, replicasMissing: 0 }, answer(true));
    expect(asked).toHaveLength(2);
  });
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
