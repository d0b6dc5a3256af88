import { dirname } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { Unavailable } from '../../src/errors.ts';
import { runsTier } from '../runner/tiers.ts';
import { openDamagedLog, openDeadReplica, openLostMajority, others } from './simulation/disasters.ts';
import { broken } from './simulation/incidents.ts';
import { finishKilledRun } from './simulation/killed-at-any-step.ts';
import { crash } from './simulation/machine.ts';
import { endedOf, type Scene } from './simulation/scene.ts';

vi.mock('node:fs/promises', () => import('./simulation/files-at-once.ts'));
vi.mock('../../src/runs/reach/open-members.ts', async () => {
  const cluster = await import('./simulation/simulated-cluster.ts');
  return { openMembers: cluster.openSimulatedMembers, openOutsiders: cluster.openSimulatedOutsiders };
});
vi.mock('../../src/cluster/stored-runs/lock-record.ts', async (original) => ({
  ...(await original<typeof import('../../src/cluster/stored-runs/lock-record.ts')>()),
  thisOwner: (await import('./simulation/owner.ts')).thisSimulatedOwner,
}));

function opened(scene: Scene): Scene {
  onTestFinished(scene.end);
  return scene;
}

it.each([
  ['a damaged log', openDamagedLog, 3],
  ['a dead replica', openDeadReplica, 3],
  ['a lost majority', openLostMajority, 1],
])('the repair of %s survives a kill at any step', async (_, open, replicas) => {
  for (let step = 1, killed = true; killed; step += runsTier('all') ? 1 : 7) {
    const scene = opened(open());
    const { world } = scene;
    const node = world.node(broken);
    killed = (await scene.use('run', { killedAt: step })).killed;
    if (world.parameters.size === 2 || node.outageLock !== undefined) {
      const ending = await scene.use('resume --take-over', {}, step % 2 === 0 ? scene.one : scene.other);
      expect(ending, `step ${step}: ${endedOf(scene)}`).toMatchObject({ code: 0, error: undefined });
    } else if (killed && scene.events.length === 0) await finishKilledRun(scene, `step ${step}`, scene.one);
    const end = [
      world.violations,
      world.queues[0]?.members.length,
      node.dataAside.length,
      node.service,
      node.isForced === true,
    ];
    expect(end, `step ${step}: ${endedOf(scene)}`).toEqual([[], replicas, 1, 'active', false]);
  }
});

it.each([openDamagedLog, openDeadReplica])(
  '%o keeps the replica if another one has failed since the plan',
  async (open) => {
    const scene = opened(open());
    await scene.use('run', { killedIn: 'shrink' });
    crash(scene.world, scene.world.node('rabbit@mq2'), false);
    expect((await scene.use('resume --take-over')).code).toBe(75);
    expect(endedOf(scene)).toContain('have no majority');
    expect([scene.world.queues[0]?.members, scene.world.violations]).toEqual([[...others, broken], []]);
  },
);

it.each([
  ['exit:terminating', 'set-aside', 0, undefined],
  ['exit:terminating', 'gate', 75, 'Abort this run'],
  ['error:eacces', 'prove-down', 75, 'Abort this run'],
  ['error:eacces', 'set-aside', 75, 'Do not abort'],
] as const)(
  'pauses at another boot failure, except an interrupted boot after its stop: %s in %s',
  async (reason, killedIn, code, advice) => {
    let log = '';
    const scene = opened(openDamagedLog(() => log));
    await scene.use('run', { killedIn });
    log = `BOOT FAILED\nException during startup:\n${reason}`.replace(
      /^/gm,
      '2027-01-02 02:57:15.152226+00:00 [error] <0.156.0> ',
    );
    expect((await scene.use('resume --take-over')).code, endedOf(scene)).toBe(code);
    if (advice) {
      expect(endedOf(scene)).toContain(advice);
      log = '';
      expect((await scene.use('resume')).code, endedOf(scene)).toBe(0);
    }
    expect([scene.world.queues[0]?.members.length, scene.world.violations]).toEqual([3, []]);
  },
);

describe('a lost majority', () => {
  it.each([
    ['--allow-lost-majority:', { overrides: [] }, {}],
    ['must name every other member', { gone: ['rabbit@mq1'] }, {}],
    ['still answers', {}, { look: 'answers rabbit@mq1' }],
    ['Puppet or Chef', { overrides: [] }, {}],
    ['/home/ops/.erlang.cookie', {}, { otherCookie: '/var/lib/rabbitmq/.erlang.cookie' }],
  ])('is blocked: %s', async (text, options, says) => {
    const ending = await opened(openLostMajority(says)).useWith('run', options);
    expect(ending).toMatchObject({ code: 69, printed: expect.stringContaining(text) });
  });

  it.each([
    ['has its data', undefined],
    ['cannot be checked', new Unavailable('it refuses connections')],
  ])('does not resume if a machine is back and %s', async (text, loginError) => {
    const scene = opened(openLostMajority());
    await scene.use('run', { killedIn: 'start' });
    Object.assign(scene.world.node('rabbit@mq1'), { loginError });
    expect((await scene.use('resume --take-over')).code).toBe(75);
    expect(endedOf(scene)).toContain(text);
    expect(scene.world.node(broken).broker).toBeUndefined();
  });

  it.each([
    ['queue-loss', { forget: `lost ${btoa('/\0far')}` }],
    ['unavailable-queues', { replicas: `down ${btoa('/\0far')}` }],
  ] as const)('names a queue, and pauses until --allow-%s', async (override, says) => {
    const scene = opened(openLostMajority(says));
    expect((await scene.use('run')).code).toBe(75);
    expect(endedOf(scene)).toMatch(/: far.*resume/);
    expect((await scene.use('resume', { changed: { timeouts: {}, overrides: [override] } })).code).toBe(0);
  });

  it('--accept deletes only the lost queues that the pause named', async () => {
    const says = { forget: `lost ${btoa('/\0far')}` };
    const scene = opened(openLostMajority(says));
    const changed = { timeouts: {}, overrides: [], accepts: true };
    expect((await scene.use('run')).code).toBe(75);
    says.forget += `\nlost ${btoa('/\0further')}`;
    expect((await scene.use('resume', { changed })).code).toBe(75);
    expect(endedOf(scene)).toContain('far, further');
    expect((await scene.use('resume', { changed })).code).toBe(0);
  });

  it.each([
    ['rabbitmq', 'free 9000000\noutside 9000000 /var/lib/rabbitmq'],
    ['rabbitmq', 'free 10\noutside 9000000 /var/lib/rabbitmq'],
    ['rabbitmq/mnesia', 'free 9000000\noutside 10 /var/lib/rabbitmq'],
    ['rabbitmq/mnesia', 'free 9000000'],
  ])('keeps one copy in /var/lib/%s with %j', async (directory, contents) => {
    const says = { contents };
    const scene = opened(openLostMajority(says));
    const { printed } = await scene.use('run', { killedIn: 'start' });
    expect(/Puppet\s+deletes/.test(printed)).toBe(directory.endsWith('mnesia'));
    says.contents = 'free 9000000\noutside 9000000 /elsewhere';
    expect((await scene.use('resume --take-over')).code).toBe(0);
    const { dataAside } = scene.world.node(broken);
    expect([dataAside.map((folder) => dirname(folder)), scene.world.violations]).toEqual([
      [`/var/lib/${directory}`],
      [],
    ]);
  });

  it('does not replace the cookie after a resume with a login that it would lock out', async () => {
    const says = { otherCookie: '' };
    const scene = opened(openLostMajority(says));
    await scene.use('run', { killedIn: 'stop' });
    says.otherCookie = '/var/lib/rabbitmq/.erlang.cookie';
    expect((await scene.use('resume --take-over')).code).toBe(75);
    expect([endedOf(scene), scene.world.node(broken).dataAside]).toEqual([expect.stringContaining('locked out'), []]);
  });

  it('does not advise deleting the stream coordinator', async () => {
    const scene = opened(openLostMajority({ replicas: 'coordinator down' }));
    expect((await scene.use('run')).code).toBe(75);
    expect(endedOf(scene)).toContain('has not recovered the stream coordinator');
    expect((await scene.use('resume', { changed: { timeouts: {}, overrides: ['unavailable-queues'] } })).code).toBe(0);
    expect(JSON.stringify(scene.events)).not.toContain('declare them again');
  });

  it('pauses for another Raft group that gets no leader', async () => {
    const scene = opened(openLostMajority({ replicas: 'group new_in_5_0' }));
    expect((await scene.use('run')).code).toBe(75);
    expect(endedOf(scene)).toContain('has not recovered the Raft group new_in_5_0');
    expect((await scene.use('resume', { changed: { timeouts: {}, overrides: ['unavailable-queues'] } })).code).toBe(0);
  });

  it('leaves no forced boot and no lock after an abort', async () => {
    const scene = opened(openLostMajority({ store: 'unnamed rabbit@mq4' }));
    expect((await scene.use('run')).code).toBe(75);
    expect((await scene.use('abort')).code).toBe(76);
    expect(scene.world.node(broken)).toMatchObject({ isForced: false, outageLock: undefined });
  });
});
