import { afterEach, describe, expect, it, vi } from 'vitest';
import { lockParameter } from '../../src/cluster/stored-runs/lock-record.ts';
import type { RunOptions } from '../../src/cluster/stored-runs/run-options.ts';
import type { StateName } from '../../src/cluster/stored-runs/state-name.ts';
import { ConfigError, NotPermitted } from '../../src/errors.ts';
import { powerOff } from './simulation/machine.ts';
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

function expectStopped(scene: Scene): void {
  expect(scene.world.nodes.map(({ service, registered }) => `${service} ${registered}`)).toEqual(
    scene.world.nodes.map(() => 'inactive false'),
  );
  expect(scene.world.nodes.map(({ stopRecord = '{}' }) => JSON.parse(stopRecord).done)).toEqual([true, true, true]);
  expect(scene.world.parameters.size).toBe(0);
}

function expectStarted(scene: Scene): void {
  expect(scene.world.nodes.every(serves)).toBe(true);
  expect(scene.world.nodes.flatMap(({ stopRecord }) => stopRecord ?? [])).toEqual([]);
  expect(scene.world.parameters.size).toBe(0);
}

it('stops the nodes in turn, starts them in reverse, and does nothing the second time', async () => {
  const scene = open('stop-cluster');
  expect(await scene.use('run')).toMatchObject({ code: 0 });
  expectStopped(scene);
  const stopped = moments(scene, /(\S+) is stopped$/);
  expect(stopped).toHaveLength(3);
  expect(await scene.use('run')).toMatchObject({ code: 0 });
  expect(endedOf(scene)).toContain('"outcome":"nothing-to-do","message":"every node of simulated is already stopped');
  expect(await scene.useWith('run', start)).toMatchObject({ code: 0 });
  expectStarted(scene);
  expect(moments(scene, /(\S+) is up$/)).toEqual(stopped.toReversed());
  expect(await scene.useWith('run', start)).toMatchObject({ code: 0 });
  expect(endedOf(scene)).toContain('"outcome":"nothing-to-do","message":"every node of simulated is already running"');
});

it('compares with the state before the stop, from any machine', async () => {
  const scene = open('stop-cluster');
  await scene.use('run');
  const [lost] = scene.world.queues.splice(0, 1);
  expect(await scene.useWith('run', { ...start, timeouts: { verify: 20 } })).toMatchObject({ code: 75 });
  expect(endedOf(scene)).toContain(`queues that existed before are missing: ${lost?.name}`);
});

it('with Khepri all are started in parallel', async () => {
  const scene = open('stop-cluster', { shape: { old: '4.2.3-1', new: '4.2.3-1', khepri: true } });
  expect(await scene.use('run')).toMatchObject({ code: 0 });
  expectStopped(scene);
  expect(await scene.useWith('run', start)).toMatchObject({ code: 0 });
  expectStarted(scene);
  expect(moments(scene, /\S+ (starts with|is up)/).slice(0, 4)).toEqual([
    'starts with',
    'starts with',
    'starts with',
    'is up',
  ]);
});

it('starts all nodes in parallel after a power cut', async () => {
  const scene = open('start-cluster');
  const { nodes } = scene.world;
  const names = nodes.map(({ name }) => name);
  for (const node of nodes) powerOff(scene.world, node);
  for (const node of nodes) Object.assign(node, { on: true, ranWith: names });
  expect(await scene.use('run')).toMatchObject({ code: 0 });
  expectStarted(scene);
});

describe('a stop is refused without changes', () => {
  const refused = async (scene: Scene) => {
    const before = scene.world.revision;
    expect(await scene.use('run')).toMatchObject({ code: 69 });
    expect(endedOf(scene)).toContain('"outcome":"blocked"');
    expect([scene.world.revision, scene.world.parameters.size]).toEqual([before, 0]);
  };

  it('if a machine is unreachable', async () => {
    const scene = open('stop-cluster');
    scene.world.node('rabbit@mq2').sshCut = true;
    await refused(scene);
  });

  it('if the cluster is partitioned', async () => {
    const scene = open('stop-cluster');
    scene.world.node('rabbit@mq2').apart = true;
    scene.world.changed();
    await refused(scene);
  });
});

describe('a start', () => {
  it('does not begin without the node that stopped last, and never forces one', async () => {
    const scene = open('stop-cluster');
    await scene.use('run');
    const last = moments(scene, /(\S+) is stopped$/).at(-1) ?? '';
    scene.world.node(last).sshCut = true;
    for (const overrides of [[], ['unreached-node']] as const) {
      const before = scene.world.revision;
      expect(await scene.useWith('run', { ...start, overrides })).toMatchObject({ code: 69 });
      expect(scene.world.revision).toBe(before);
    }
    const verdicts = scene.events.filter((event) => event.event === 'verdict' && event.check === 'last-down');
    expect(JSON.stringify(verdicts)).toContain(`may be ${last}, which is unreachable`);
    expect(JSON.stringify(verdicts)).toContain('Do not use force_boot');
  });

  it.each([
    ['is unreachable', { sshCut: true }],
    ['refuses the login', { loginError: new NotPermitted('the login is refused') }],
    ['has another host key', { loginError: new ConfigError('another host key') }],
  ])('skips another node that %s if the operator allows it', async (_, fault) => {
    const scene = open('stop-cluster');
    await scene.use('run');
    const [first = ''] = moments(scene, /(\S+) is stopped$/);
    Object.assign(scene.world.node(first), fault);
    expect(await scene.useWith('run', start)).toMatchObject({ code: 69 });
    expect(await scene.useWith('run', { ...start, overrides: ['unreached-node'] })).toMatchObject({ code: 0 });
    expect(scene.world.nodes.filter((node) => !serves(node)).map(({ name }) => name)).toEqual([first]);
  });

  it('that fails leaves the node stopped, says why, and can be resumed', async () => {
    const scene = open('stop-cluster');
    await scene.use('run');
    const node = scene.world.node(moments(scene, /(\S+) is stopped$/)[0] ?? '');
    node.mishaps.add('boot-fails');
    expect(await scene.useWith('run', start)).toMatchObject({ code: 75 });
    expect(endedOf(scene)).toContain(`the broker of ${node.name} failed to start`);
    expect(endedOf(scene)).toContain('Do not use force_boot');
    expect(node.service).toBe('inactive');
    node.mishaps.clear();
    expect(await scene.useWith('resume', start)).toMatchObject({ code: 0 });
    expectStarted(scene);
  });
});

describe('a run that dies', () => {
  const stops: readonly StateName[] = ['remember', 'gate', 'stop', 'prove-down', 'verify', 'release'];
  it.each(stops)('during the stop, in %s, can be resumed', async (state) => {
    const scene = open('stop-cluster');
    expect(await scene.use('run', { killedIn: state })).toMatchObject({ killed: true });
    expect(await scene.use('resume')).toMatchObject({ code: 0 });
    expectStopped(scene);
  });

  it.each(['stop', 'prove-down', 'verify'] as const)(
    'during the stop, in %s, can be aborted: all nodes run again',
    async (state) => {
      const scene = open('stop-cluster');
      await scene.use('run', { killedIn: state });
      await scene.sleep(120);
      expect(await scene.use('abort')).toMatchObject({ code: 76 });
      expect(scene.world.nodes.every(serves)).toBe(true);
      expect(scene.world.parameters.size).toBe(0);
    },
  );

  it('can be aborted with Khepri after all nodes have stopped', async () => {
    const scene = open('stop-cluster', { shape: { old: '4.2.3-1', new: '4.2.3-1', khepri: true } });
    await scene.use('run', { killedIn: 'verify' });
    expect(await scene.use('abort')).toMatchObject({ code: 76 });
    expect(scene.world.nodes.every(serves)).toBe(true);
  });

  it.each(['start', 'await-boot', 'verify', 'release'] as const)(
    'during the start, in %s, can be resumed',
    async (state) => {
      const scene = open('stop-cluster');
      await scene.use('run');
      expect(await scene.useWith('run', start, { killedIn: state })).toMatchObject({ killed: true });
      expect(await scene.useWith('resume', start)).toMatchObject({ code: 0 });
      expectStarted(scene);
    },
  );

  it('at any step can be started again from another machine', async () => {
    // The chosen steps vary between test runs.
    for (let step = 1 + (Date.now() % 4); ; step += 4) {
      const scene = open('stop-cluster');
      const { code } = await scene.use('run', { killedAt: step });
      if (code === 0) break;
      const held = scene.world.parameters.size;
      const running = scene.world.nodes.some(serves);
      const action = held === 2 && running ? 'resume --take-over' : 'run';
      // A run that has its lock, but no plan yet, can only be aborted.
      if (held === 1 && scene.world.parameters.has(lockParameter))
        expect({ step, ...(await scene.use('abort --take-over', {}, scene.other)) }).toMatchObject({ step, code: 76 });
      expect({ step, ...(await scene.use(action, {}, scene.other)) }).toMatchObject({ step, code: 0 });
      expect(scene.world.nodes.every(({ service }) => service === 'inactive')).toBe(true);
      expect(scene.world.violations, `step ${step}`).toEqual([]);
      scene.end();
    }
  });
});
