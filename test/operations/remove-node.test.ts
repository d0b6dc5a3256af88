import { describe, expect, it, vi } from 'vitest';
import type { StateName } from '../../src/cluster/stored-runs/state-name.ts';
import { ConfigError, NotPermitted } from '../../src/errors.ts';
import { nothingChanged } from '../../src/runs/runner/changed-options.ts';
import { answers, sets } from './no-guess/table.ts';
import { expectGone, fourth, mq1, mq3, mq4, open } from './remove-node-scene.ts';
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

const verdicts = (scene: Scene, check: string) =>
  scene.events.filter((event) => event.event === 'verdict' && event.check === check);

it.each(['4.0.5-1', '3.10.8-1', '3.8.9-1'])('removes its replicas, drains it and makes it leave (%s)', async (old) => {
  const scene = open({}, old);
  expect(await scene.use('run')).toMatchObject({ code: 0 });
  expectGone(scene);
  expect(fourth(scene)).toMatchObject({ service: 'inactive' });
  expect(statesOf(scene)).toEqual([
    ...[
      'export',
      'gate',
      'shrink',
      'drain',
      'verify-drain',
      'shrink',
      'stop-app',
      'leave',
      'forget',
      'stop',
      'verify',
      'release',
    ],
  ]);
});

it('does not take the node for gone if no other member answers', async () => {
  const scene = open();
  for (const name of [mq1, 'rabbit@mq2', 'rabbit@mq3']) powerOff(scene.world, scene.world.node(name));
  expect(await scene.use('run')).toMatchObject({ code: 69 });
});

it.each([
  ['resume', 0],
  ['abort', 76],
] as const)('pauses while the stream coordinator keeps the node, and %s ends the run', async (subcommand, code) => {
  const scene = open();
  for (const node of scene.world.members) node.mishaps.add('coordinator-fails');
  expect(await scene.use('run')).toMatchObject({ code: 75 });
  expect(endedOf(scene)).toContain(`the stream coordinator has not removed ${mq4}: Error: {timeout, leader}`);
  if (subcommand === 'resume') for (const node of scene.world.members) node.mishaps.clear();
  expect(await scene.use(subcommand)).toMatchObject({ code });
  expectGone(scene);
});

it('only warns of a stream coordinator that keeps the node, with --allow-unavailable-queues', async () => {
  const scene = open({ overrides: ['unavailable-queues'] });
  for (const node of scene.world.members) node.mishaps.add('coordinator-fails');
  expect(await scene.use('run')).toMatchObject({ code: 0 });
  expect(JSON.stringify(scene.events)).toContain(`the stream coordinator has not removed ${mq4}`);
  expectGone(scene);
});

it('does nothing the second time', async () => {
  const scene = open();
  await scene.use('run');
  const before = scene.world.revision;
  expect(await scene.use('run')).toMatchObject({ code: 0 });
  expect(endedOf(scene)).toContain(
    '"outcome":"nothing-to-do","message":"no member of simulated has the name rabbit@mq4. The members are rabbit@mq1, rabbit@mq2, rabbit@mq3"',
  );
  expect(scene.world.revision).toBe(before);
});

describe('a dead node', () => {
  it('is forgotten by the others if its machine confirms that it is down', async () => {
    const scene = open();
    scene.world.queues.splice(1, 1);
    Object.assign(fourth(scene), { broker: undefined, service: 'inactive', registered: false });
    scene.world.changed();
    expect(await scene.use('run')).toMatchObject({ code: 0 });
    expectGone(scene);
    expect(statesOf(scene)).not.toContain('drain');
  });

  it('is removed with a warning if a stream still lists it', async () => {
    const scene = open({}, '3.10.8-1');
    scene.world.streamsKeepRemovedNodes = true;
    scene.world.queues.splice(1, 1);
    Object.assign(fourth(scene), { broker: undefined, service: 'inactive', registered: false });
    scene.world.changed();
    expect(await scene.use('run')).toMatchObject({ code: 0 });
    expect([...scene.world.nonMembers]).toEqual([mq4]);
    expect(scene.world.queues.filter(({ members }) => members.includes(mq4))).toMatchObject([{ name: 'events' }]);
    const warnings = scene.events.filter(({ event }) => event === 'warning').map((event) => JSON.stringify(event));
    expect(warnings).toContainEqual(expect.stringContaining('until it is forgotten: events'));
    expect(warnings).toContainEqual(
      expect.stringContaining('as a replica of events, until a broker with the same node name'),
    );
  });

  it('needs an override if its machine is unreachable', async () => {
    const scene = open();
    scene.world.queues.splice(1, 1);
    powerOff(scene.world, fourth(scene));
    await expectRefused(scene);
    expect(await scene.useWith('run', { overrides: ['unreached-node'] })).toMatchObject({ code: 0 });
    expectGone(scene);
  });

  it.each([new NotPermitted('the login is refused'), new ConfigError('another host key')])(
    'finishes with that override if its machine was rebuilt: %s',
    async (loginError) => {
      const scene = open();
      scene.world.queues.splice(1, 1);
      Object.assign(fourth(scene), { broker: undefined, service: 'inactive', registered: false, loginError });
      scene.world.changed();
      await expectRefused(scene);
      expect(await scene.useWith('run', { overrides: ['unreached-node'] })).toMatchObject({ code: 0 });
      expectGone(scene);
      expect(JSON.stringify(scene.events)).toContain(`its broker is not stopped: ${loginError.message}`);
    },
  );
});

describe('if the machine refuses the login during the run', () => {
  const changed = { timeouts: {}, overrides: ['unreached-node'] } as const;
  async function killedBeforeCleanup(): Promise<Scene> {
    const scene = open();
    await scene.use('run', { killedIn: 'verify' });
    fourth(scene).loginError = new NotPermitted('the login is refused');
    return scene;
  }

  it('resume finishes with the override', async () => {
    const scene = await killedBeforeCleanup();
    expect(await scene.use('resume', { changed })).toMatchObject({ code: 0 });
    expectGone(scene);
  });

  it('an abort before the node has left reports it as out of service', async () => {
    const scene = open();
    await scene.use('run', { killedIn: 'leave' });
    fourth(scene).loginError = new NotPermitted('the login is refused');
    expect((await scene.use('abort')).error).toMatchObject({ hint: expect.stringContaining('--allow-unreached-node') });
    expect(await scene.use('abort', { changed })).toMatchObject({ code: 76 });
    expect(endedOf(scene)).toContain(`not in service: ${mq4}`);
  });

  it('abort advises the override, which ends the run', async () => {
    const scene = await killedBeforeCleanup();
    const { error } = await scene.use('abort');
    expect(error).toMatchObject({ exitCode: 77, hint: expect.stringContaining('--allow-unreached-node abort') });
    expect(await scene.use('abort', { changed })).toMatchObject({ code: 76 });
    expect(scene.world.parameters.size).toBe(0);
  });
});

describe('is refused without changes', () => {
  it('if queues exist only on that node, and names them', async () => {
    const scene = open();
    for (const name of ['one', 'two', 'three', 'four', 'five', 'six']) {
      scene.world.queues.push({ name, type: 'classic', members: [mq4], leader: mq4 });
    }
    scene.world.queues.push({ name: 'single', type: 'quorum', members: [mq4], leader: mq4 });
    await expectRefused(scene);
    const queues = ['one', 'two', 'three', 'four', 'five', 'six', 'single'].map((name) => ({ name }));
    expect(verdicts(scene, 'only-copy')).toMatchObject([{ queues }]);
  });

  it('if the remaining replicas of a queue would have no majority', async () => {
    const scene = open();
    Object.assign(scene.world.node(mq1), { appStopped: true });
    scene.world.changed();
    await expectRefused(scene);
    expect(verdicts(scene, 'majority')).toMatchObject([
      { level: 'blocker', message: expect.stringContaining('orders') },
    ]);
  });

  it('if it runs and its machine is unreachable', async () => {
    const scene = open();
    fourth(scene).sshCut = true;
    await expectRefused(scene);
  });

  it('if it is partitioned from the others', async () => {
    const scene = open();
    fourth(scene).apart = true;
    scene.world.changed();
    await expectRefused(scene);
  });
});

it('loses only the queues that the operator agreed to lose', async () => {
  const scene = open({ overrides: ['queue-loss'] });
  for (const type of ['classic', 'quorum', 'stream'] as const)
    scene.world.queues.push({ name: `given-up-${type}`, type, members: [mq4], leader: mq4 });
  expect(await scene.use('run')).toMatchObject({ code: 0 });
  expectGone(scene);
  expect(scene.world.queues.map(({ name }) => name)).toEqual(['orders', 'pair', 'events', 'plain']);
});

it('pauses before the node leaves if a queue is declared on it meanwhile', async () => {
  const scene = open();
  const declare = () => scene.world.queues.push({ name: 'late', type: 'classic', members: [mq4], leader: mq4 });
  expect(await scene.use('run', { meanwhile: { 'verify-drain': declare } })).toMatchObject({ code: 75 });
  expect(endedOf(scene)).toContain('these queues are only on rabbit@mq4: late');
  expect(scene.world.nonMembers.size).toBe(0);
  expect(await scene.use('abort')).toMatchObject({ code: 76 });
  expect(fourth(scene)).toMatchObject({ drained: false, service: 'active' });
});

it('an abort names a member that is down although it has no turn in the run', async () => {
  const scene = open();
  await scene.use('run', { killedIn: 'gate' });
  powerOff(scene.world, scene.world.node(mq1));
  expect(await scene.use('abort')).toMatchObject({ code: 76 });
  expect(endedOf(scene)).toContain(`not in service: ${mq1}`);
});

describe('a run that dies', () => {
  const reached: readonly StateName[] = [
    ...([
      'gate',
      'shrink',
      'drain',
      'verify-drain',
      'stop-app',
      'leave',
      'forget',
      'stop',
      'verify',
      'release',
    ] as const),
  ];
  it.each(reached)('in %s can be resumed', async (state) => {
    const scene = open();
    expect(await scene.use('run', { killedIn: state })).toMatchObject({ killed: true });
    expect(await scene.use('resume')).toMatchObject({ code: 0 });
    expectGone(scene);
  });

  it('at any step can be resumed, from this or another machine', () => killedAtAnyStep(open, 3));

  it.each(['gate', 'shrink', 'drain', 'verify-drain', 'stop-app', 'leave'] as const)(
    'in %s can be aborted: the node is in service',
    async (state) => {
      const scene = open();
      await scene.use('run', { killedIn: state });
      expect(await scene.use('abort')).toMatchObject({ code: 76 });
      expect(serves(fourth(scene))).toBe(true);
      expect(fourth(scene).drained).toBe(false);
      expect(scene.world.parameters.size).toBe(0);
    },
  );
});

it.each([
  ['fails', answers('replicas_compared')],
  ['cannot be reached', sets(mq3, { sshCut: true })],
])('has a way past a peer whose node tool %s', async (_, fault) => {
  const scene = open();
  expect(await scene.use('run', { meanwhile: { shrink: () => fault(scene) } })).toMatchObject({ code: 75 });
  expect(endedOf(scene)).toContain('To continue without this measurement');
  expect(
    await scene.use('resume', { changed: { ...nothingChanged, overrides: ['unavailable-queues'] } }),
    endedOf(scene),
  ).toMatchObject({ code: 0 });
  expectGone(scene);
});
