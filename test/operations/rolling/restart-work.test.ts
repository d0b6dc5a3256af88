import { readdirSync, readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, describe, expect, it, vi } from 'vitest';
import type { StateName } from '../../../src/cluster/stored-runs/state-name.ts';
import { runsTier } from '../../runner/tiers.ts';
import { killedAtAnyStep } from '../simulation/killed-at-any-step.ts';
import { crash, powerOff, powerOn } from '../simulation/machine.ts';
import { machineOf } from '../simulation/restart-work.ts';
import { endedOf, openScene, type Scene, statesOf } from '../simulation/scene.ts';
import { serves } from '../simulation/world.ts';
import type { AnyOptions } from '../specs.ts';

vi.mock('node:fs/promises', () => import('../simulation/files-at-once.ts'));
vi.mock('../../../src/runs/reach/open-members.ts', async () => ({
  openMembers: (await import('../simulation/simulated-cluster.ts')).openSimulatedMembers,
}));
vi.mock('../../../src/cluster/stored-runs/lock-record.ts', async (original) => ({
  ...(await original<typeof import('../../../src/cluster/stored-runs/lock-record.ts')>()),
  thisOwner: (await import('../simulation/owner.ts')).thisSimulatedOwner,
}));
vi.mock('../../../src/checks/machine/machine-inspection.ts', async (original) => ({
  ...(await original<typeof import('../../../src/checks/machine/machine-inspection.ts')>()),
  readLogTail: async () => 'BOOT FAILED\nrefused: Hunter-2\n',
}));

const [oldText, newText] = ['heartbeat = 60\n', 'heartbeat = 45\nmy_plugin.word = Hunter-2\n'];
const patch = { hookStopped: { argv: ['apt-get', '-y', 'upgrade'], where: 'node' }, reboot: true } as const;

/** Opens a restart that also rolls out `newText`, unless `puts` is false. */
function openWith(options: Partial<AnyOptions>, puts = true) {
  const opened = openScene({ options: { kind: 'restart', overrides: [], ...options } });
  const file = join(opened.one.stateDirectory, '../50-limits.conf');
  writeFileSync(file, newText);
  for (const node of opened.world.nodes) machineOf(node).settings = oldText;
  const use: Scene['use'] = (action, fate, desk) =>
    action === 'run' && puts ? opened.useWith(action, { put: file }, fate) : opened.use(action, fate, desk);
  const first = opened.world.node('rabbit@mq3');
  return { ...opened, use, file, first, machine: machineOf(first) };
}

let current: Scene | undefined;
function open(options: Partial<AnyOptions> = {}, puts = true) {
  const scene = openWith(options, puts);
  current = scene;
  return scene;
}
afterEach(() => {
  // A node that got its old file back must stop again for the next attempt.
  const putBack = current !== undefined && statesOf(current).includes('put-back');
  expect(current?.world.violations.filter((rule) => !(putBack && rule.includes('restarted twice'))) ?? []).toEqual([]);
  current?.end();
  current = undefined;
});

const once = (work: () => void) => {
  let isDone = false;
  return () => {
    if (!isDone) work();
    isDone = true;
  };
};

const summaryOf = ({ world }: Scene) =>
  world.nodes.map((node) => {
    const { hooks, reboots, settings } = machineOf(node);
    return { hooks, reboots, settings, held: node.disk.held, serves: serves(node) && !node.drained };
  });
const done = { hooks: 1, reboots: 1, settings: newText, held: false, serves: true };
const untouched = { hooks: 0, reboots: 0, settings: oldText, held: false, serves: true };

describe('a hook, a file and a reboot', () => {
  const states: readonly StateName[] = [
    'prepare-machines',
    'hook-stopped',
    'put-settings',
    'reboot',
    'start',
    'verify',
  ];
  it.each(states)('repeat nothing after a kill in %s', async (state) => {
    const scene = open(patch);
    expect(await scene.use('run', { killedIn: state })).toMatchObject({ killed: true });
    expect(await scene.use('resume')).toMatchObject({ code: 0 });
    expect(summaryOf(scene)).toEqual([done, done, done]);
  });

  it('survive a kill at any step', () => killedAtAnyStep(() => openWith(patch), runsTier('all') ? 7 : 197), 900_000);

  it.each(['running your hook on', 'is shutting down', 'mq3 is not reached'])(
    'are taken over without the local file while the run reports: %s',
    async (killedOn) => {
      const scene = open(patch);
      expect(await scene.use('run', { killedOn })).toMatchObject({ killed: true });
      rmSync(scene.file);
      const { code } = await scene.use('resume --take-over', {}, scene.other);
      expect(code, endedOf(scene)).toBe(0);
      expect(summaryOf(scene)).toEqual([done, done, done]);
      expect(scene.world.story.join()).toContain('the stored plan has --reboot, on the nodes: systemctl reboot');
    },
  );

  it('repeat nothing if another machine takes over after the holds were released', async () => {
    const scene = open(patch);
    const cut = () => Object.assign(scene.first, { sshCut: true });
    expect(await scene.use('run', { meanwhile: { release: cut } })).toMatchObject({ code: 75 });
    scene.first.sshCut = false;
    rmSync(scene.file);
    expect(await scene.use('resume --take-over', {}, scene.other)).toMatchObject({ code: 0 });
    expect(summaryOf(scene)).toEqual([done, done, done]);
  });

  it('do not take a power failure during the hook for the reboot', async () => {
    const scene = open(patch);
    const fail = once(() => {
      scene.world.timeline.after(10_000, () => powerOff(scene.world, scene.first));
      scene.world.timeline.after(20_000, () => powerOn(scene.world, scene.first));
    });
    expect(await scene.use('run', { meanwhile: { 'hook-stopped': fail } })).toMatchObject({ code: 75 });
    await scene.sleep(400);
    expect((await scene.use('status')).printed).toMatch(/rabbit@mq3 +to do/);
    expect(await scene.use('resume')).toMatchObject({ code: 0 });
    expect(summaryOf(scene)).toEqual([done, done, { ...done, hooks: 2 }]);
  });

  it.each([
    ['refuses', 'Operation inhibited'],
    ['ignores', 'its machine has not rebooted yet'],
    ['stays off', 'mq3 is not reached'],
  ] as const)('pause before the next node if a machine %s', async (onReboot, reason) => {
    const scene = open(patch);
    scene.machine.onReboot = onReboot;
    expect(await scene.use('run')).toMatchObject({ code: 75 });
    expect(endedOf(scene)).toContain(reason);
    expect(summaryOf(scene).map(({ hooks }) => hooks)).toEqual([0, 0, 1]);
    scene.machine.onReboot = 'reboots';
    powerOn(scene.world, scene.first);
    expect(await scene.use('resume')).toMatchObject({ code: 0 });
    expect(summaryOf(scene)).toEqual([done, done, done]);
  });

  it('leave a node down after a failed hook; abort starts it and releases only the holds of the run', async () => {
    const scene = open(patch);
    scene.world.node('rabbit@mq1').disk.held = true;
    scene.first.mishaps.add('hook-fails');
    expect(await scene.use('run')).toMatchObject({ code: 75 });
    expect(endedOf(scene)).toContain('Unable to fetch');
    expect(await scene.use('abort')).toMatchObject({ code: 76 });
    expect(summaryOf(scene)).toEqual([{ ...untouched, held: true }, untouched, { ...untouched, hooks: 1 }]);
    expect(endedOf(scene)).toContain('"rabbit@mq3":"to-do"');
  });

  it('let abort wait for a hook that runs', async () => {
    const scene = open(patch);
    await scene.use('run', { killedOn: 'running your hook on' });
    expect(await scene.use('abort')).toMatchObject({ code: 76 });
    expect(scene.machine.notes.has('hook-stopped')).toBe(true);
    expect(summaryOf(scene)).toEqual([untouched, untouched, { ...untouched, hooks: 1 }]);
  });

  it.each([
    [{ version: '4.1.2-1' }, 'the hook has replaced RabbitMQ 4.0.5 with 4.1.2'],
    [{ whole: false }, 'the hook has removed or half installed rabbitmq-server'],
  ])('neither reboot nor start a node whose hook overrode the hold: %o', async (change, reason) => {
    const scene = open(patch);
    const before = { ...scene.first.disk };
    scene.machine.hookEffect = () => Object.assign(scene.first.disk, change);
    expect(await scene.use('run')).toMatchObject({ code: 75 });
    expect(endedOf(scene)).toContain(reason);
    expect((await scene.use('abort')).error?.message).toContain(reason);
    expect(await scene.use('resume')).toMatchObject({ code: 75 });
    expect([scene.machine.reboots, scene.first.broker]).toEqual([0, undefined]);
    Object.assign(scene.first.disk, { version: before.version, whole: true });
    expect(await scene.use('resume')).toMatchObject({ code: 0 });
    expect(summaryOf(scene)).toEqual([done, done, done]);
  });

  it('are blocked for the jump host of another node, but not by an address that all machines have', async () => {
    const scene = open(patch, false);
    machineOf(scene.world.node('rabbit@mq1')).client = 'rabbit@mq2';
    scene.machine.client = 'bridge';
    const { code, printed } = await scene.use('run');
    expect(code).toBe(69);
    expect(printed).toMatch(/1 blocker.*\n.*reboot rabbit@mq2: rabbitctl reaches rabbit@mq1 through its machine/);
  });
});

describe('a file that fails on a node', () => {
  const openRefusing = (options: Partial<AnyOptions> = {}) => {
    const scene = open(options);
    scene.machine.refuses = 'heartbeat = 45';
    return scene;
  };

  it('is put back, also after a reboot, and its secret is stored nowhere', async () => {
    const scene = openRefusing({ ...patch, hookAfter: { argv: ['/opt/enlist'], where: 'node' } });
    const { code, printed } = await scene.use('run');
    expect(code).toBe(75);
    expect(summaryOf(scene).map(({ settings, serves }) => [settings, serves])).toEqual(Array(3).fill([oldText, true]));
    expect(statesOf(scene).at(-1)).toBe('hook-after');
    expect(endedOf(scene)).toContain('refused: ***');
    expect(printed).toContain('~ heartbeat = 60 → 45\n  + my_plugin.word = ***');
    const runs = join(scene.one.stateDirectory, 'runs');
    const files = readdirSync(runs).flatMap((run) => readdirSync(join(runs, run)).map((name) => join(runs, run, name)));
    const stored = [...files.map((file) => readFileSync(file, 'utf8')), JSON.stringify([...scene.world.parameters])];
    expect([printed, ...stored, ...scene.world.story].join()).not.toContain('Hunter');

    delete scene.machine.refuses;
    expect(await scene.use('resume')).toMatchObject({ code: 0 });
    expect(summaryOf(scene)).toEqual([done, done, done]);
  });

  it('is removed if the node had none', async () => {
    const scene = openRefusing();
    scene.machine.settings = undefined;
    await scene.use('run');
    expect([scene.machine.settings, serves(scene.first)]).toEqual([undefined, true]);
  });

  it.each([
    ['start', 'resume', 75],
    ['start', 'abort', 76],
    ['put-back', 'resume', 75],
    ['put-back', 'abort', 76],
  ] as const)('is put back after a kill in %s and %s', async (killedIn, action, code) => {
    const scene = openRefusing({ reboot: true });
    await scene.use('run', { killedIn });
    await scene.sleep(60);
    expect(await scene.use(action)).toMatchObject({ code });
    expect(summaryOf(scene)).toEqual([untouched, untouched, { ...untouched, reboots: 1 }]);
  });

  it('is put back if the node boots, but does not answer', async () => {
    const scene = open();
    const meanwhile = {
      'put-settings': () => Object.assign(scene.first, { api: 'fails' }),
      'put-back': () => Object.assign(scene.first, { api: 'well' }),
    };
    expect(await scene.use('run', { meanwhile })).toMatchObject({ code: 75 });
    expect(summaryOf(scene)).toEqual([untouched, untouched, untouched]);
  });

  it.each([
    [true, oldText],
    [false, newText],
  ])('is put back by abort on a running node only if that has an alarm: %s', async (hasAlarm, settings) => {
    const scene = open();
    await scene.use('run', { killedIn: 'watch-alarms' });
    if (hasAlarm) scene.world.alarms.add('disk rabbit@mq3');
    expect(await scene.use('abort')).toMatchObject({ code: 76 });
    expect(summaryOf(scene)).toEqual([untouched, untouched, { ...untouched, settings }]);
  });

  it('is put back if an alarm begins while the replicas catch up', async () => {
    const scene = open();
    const { alarms } = scene.world;
    const meanwhile = {
      'await-catchup': once(() => alarms.add('memory rabbit@mq3')),
      'put-back': () => alarms.clear(),
    };
    expect(await scene.use('run', { meanwhile })).toMatchObject({ code: 75 });
    expect(summaryOf(scene)).toEqual([untouched, untouched, untouched]);
  });

  it('stays on a finished node that has an alarm when another machine aborts', async () => {
    const scene = open({ canary: 1 });
    expect(await scene.use('run')).toMatchObject({ code: 75 });
    scene.world.alarms.add('memory rabbit@mq3');
    expect(await scene.use('abort --take-over', {}, scene.other)).toMatchObject({ code: 76 });
    expect(scene.machine.settings).toBe(newText);
  });

  it('stays on a running node while another node is down', async () => {
    const scene = open();
    const fail = once(() => crash(scene.world, scene.world.node('rabbit@mq1'), false));
    expect(await scene.use('run', { meanwhile: { 'await-rejoin': fail } })).toMatchObject({ code: 75 });
    expect([scene.machine.settings, serves(scene.first)]).toEqual([newText, true]);
    expect(endedOf(scene)).toContain('rabbit@mq1 is down');
  });
});

it('a file that has changed since the plan reaches no node', async () => {
  const scene = open();
  const edit = () => utimesSync(scene.file, 1, 1);
  expect(await scene.use('run', { meanwhile: { export: edit } })).toMatchObject({ code: 75 });
  expect(endedOf(scene)).toContain('has changed since the plan was made');
  expect(await scene.use('abort')).toMatchObject({ code: 76 });
  expect(summaryOf(scene)).toEqual([untouched, untouched, untouched]);
});

describe('--if-needed', () => {
  const restarted = ({ world }: Scene) => world.nodes.flatMap(({ name, broker }) => (broker?.run ? name : []));
  const later = Date.UTC(2026, 10, 25, 11) / 1000;

  it.each([
    [`file ${later} /etc/rabbitmq/rabbitmq.conf`, '/etc/rabbitmq/rabbitmq.conf has changed'],
    [`directory ${later} /etc/rabbitmq/conf.d`, 'a file in /etc/rabbitmq/conf.d was added, replaced or removed'],
    ['library 0 /usr/lib/libssl.so.3', 'libraries that were replaced: libssl.so.3'],
    ['unknown 0 $BASE/rabbitmq', 'not checked: rabbitctl cannot resolve the path $BASE/rabbitmq'],
  ])('restarts only the node with: %s', async (changes, reason) => {
    const scene = open({ ifNeeded: true }, false);
    scene.machine.changes = changes;
    const { code, printed } = await scene.use('run', { killedIn: 'stop' });
    expect([code, printed]).toEqual([undefined, expect.stringContaining(reason)]);
    expect((await scene.use('status')).printed).toMatch(/rabbit@mq1 +done/);
    expect(await scene.use('resume')).toMatchObject({ code: 0 });
    expect(restarted(scene)).toEqual(['rabbit@mq3']);
  });

  it('ignores older files, and a new kernel without --reboot', async () => {
    const scene = open({ ifNeeded: true }, false);
    scene.machine.changes = `file 5 /etc/rabbitmq/rabbitmq.conf\nkernel ${later} /boot/vmlinuz-6\n`;
    expect(await scene.use('run')).toMatchObject({ code: 0 });
    expect(endedOf(scene)).toContain('no node needs a restart');
    expect(await scene.useWith('run', { reboot: true })).toMatchObject({ code: 0 });
    expect(summaryOf(scene).map(({ reboots }) => reboots)).toEqual([0, 0, 1]);
  });

  it('restarts a node with a newer package, or without the file of --put', async () => {
    const scene = open({ ifNeeded: true });
    for (const name of ['rabbit@mq1', 'rabbit@mq2']) machineOf(scene.world.node(name)).settings = newText;
    scene.world.node('rabbit@mq2').disk.installedAt = later;
    expect(await scene.use('run')).toMatchObject({ code: 0 });
    expect(restarted(scene)).toEqual(['rabbit@mq2', 'rabbit@mq3']);
  });
});
