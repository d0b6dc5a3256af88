import { afterEach, expect, it, onTestFinished, vi } from 'vitest';
import { ApiUnavailable } from '../../../src/api/errors.ts';
import { CheckFailed, ConfigError, Interrupted, NotPermitted } from '../../../src/errors.ts';
import { rollingUpgrade } from '../../../src/operations/rolling-upgrade/procedure.ts';
import { Paused } from '../../../src/runs/engine/engine.ts';
import * as nodeFacts from '../../../src/runs/engine/node-facts.ts';
import { checkAborted } from '../../operations/simulation/final-checks.ts';
import { crash, powerOff } from '../../operations/simulation/machine.ts';
import { endedOf, openScene, type Scene, type SceneOptions, series } from '../../operations/simulation/scene.ts';
import type { SimulatedNode } from '../../operations/simulation/world.ts';

vi.mock('node:fs/promises', () => import('../../operations/simulation/files-at-once.ts'));
vi.mock('../../../src/runs/reach/open-members.ts', async () => ({
  openMembers: (await import('../../operations/simulation/simulated-cluster.ts')).openSimulatedMembers,
}));
vi.mock('../../../src/cluster/stored-runs/lock-record.ts', async (original) => ({
  ...(await original<typeof import('../../../src/cluster/stored-runs/lock-record.ts')>()),
  thisOwner: (await import('../../operations/simulation/owner.ts')).thisSimulatedOwner,
}));

let current: Scene | undefined;
const open = (options: SceneOptions = {}): Scene => {
  current = openScene(options);
  return current;
};
afterEach(() => {
  expect(current?.world.violations).toEqual([]);
  current?.end();
});

const held = new Map(['rabbit@mq1', 'rabbit@mq2', 'rabbit@mq3'].map((name) => [name, false]));
/** The node that has its turn first. */
const firstOf = ({ world }: Scene): SimulatedNode => world.node('rabbit@mq3');

async function expectAborted(scene: Scene): Promise<void> {
  expect(await scene.use('abort')).toMatchObject({ code: 76 });
  checkAborted(scene.world, { kind: 'upgrade', hold: false } as Parameters<typeof checkAborted>[1], held);
  expect(scene.world.parameters.size).toBe(0);
  for (const { jobs, dataCopies } of scene.world.nodes) expect([...jobs.keys(), ...dataCopies.keys()]).toEqual([]);
}

it('fails if there is no run to abort', async () => {
  expect((await open().use('abort')).error).toBeInstanceOf(CheckFailed);
});

it('revives a node that is drained', async () => {
  const scene = open();
  await scene.use('run', { killedIn: 'verify-drain' });
  expect(firstOf(scene).drained).toBe(true);
  await expectAborted(scene);
  expect(endedOf(scene)).toContain('"nodes":{"rabbit@mq3":"to-do","rabbit@mq1":"to-do","rabbit@mq2":"to-do"}');
});

it('starts a stopped node with its previous packages', async () => {
  const scene = open();
  await scene.use('run', { killedIn: 'prove-down' });
  await expectAborted(scene);
  expect(firstOf(scene).broker?.package).toBe('4.0.5-1');
});

it.each(['half of the new package', 'the new package'] as const)(
  'restores the previous packages after installing %s',
  async (what) => {
    const scene = open();
    if (what === 'half of the new package') firstOf(scene).mishaps.add('install-fails-half');
    await scene.use('run', { killedIn: 'start' });
    await scene.sleep(100);
    await expectAborted(scene);
    expect(firstOf(scene)).toMatchObject({ broker: { package: '4.0.5-1' }, disk: { version: '4.0.5-1', whole: true } });
  },
);

it('also restores the data if a new series touched it and failed to boot', async () => {
  const scene = open({ shape: series });
  firstOf(scene).mishaps.add('boot-fails');
  expect(await scene.use('run')).toMatchObject({ code: 75 });
  expect(firstOf(scene)).toMatchObject({ data: series.new, service: 'inactive' });
  firstOf(scene).mishaps.clear();
  await expectAborted(scene);
  expect(firstOf(scene)).toMatchObject({ data: series.old, broker: { package: series.old } });
});

it('does not wait for a broker that systemd starts again and again', async () => {
  const scene = open({ shape: series });
  firstOf(scene).mishaps.add('boot-fails');
  await scene.use('run', { killedOn: 'starting RabbitMQ on' });
  await scene.sleep(60);
  expect(firstOf(scene).service).toBe('activating');
  firstOf(scene).mishaps.clear();
  await expectAborted(scene);
  expect(firstOf(scene).broker?.package).toBe(series.old);
});

it.each([[{}], [{ shape: series }]])(
  'refuses to roll back a node that has run the new version: %o',
  async (options) => {
    const scene = open(options);
    await scene.use('run', { killedIn: 'await-rejoin' });
    crash(scene.world, firstOf(scene), false);
    await expectAborted(scene);
    expect(firstOf(scene).broker?.package).toBe(scene.world.shape.new);
    expect(endedOf(scene)).toContain('"rabbit@mq3":"done"');
  },
);

it('also refuses that rollback from another machine, which only has the lock', async () => {
  const scene = open();
  await scene.use('run', { killedIn: 'await-catchup' });
  crash(scene.world, firstOf(scene), false);
  expect(await scene.use('abort --take-over', {}, scene.other)).toMatchObject({ code: 76 });
  expect(firstOf(scene).broker?.package).toBe('4.0.9-1');
});

it.each(['install', 'start'] as const)(
  'waits while %s is in progress, within the timeout of that state',
  async (state) => {
    const scene = open();
    await scene.use('run', { killedOn: `"state":"${state}","reason":"${state}` });
    const changed = { timeouts: { [state]: 0 }, overrides: [] };
    expect((await scene.use('abort', { changed })).error).toBeInstanceOf(Paused);
    await expectAborted(scene);
  },
);

it('can skip a permanently lost machine with the command that it suggests', async () => {
  const scene = open();
  await scene.use('run', { killedIn: 'prove-down' });
  powerOff(scene.world, firstOf(scene));
  await scene.sleep(60);
  const { error } = await scene.use('abort --take-over', {}, scene.other);
  expect(error).toMatchObject({ hint: expect.stringContaining('--take-over --allow-unreached-node abort') });
  const changed = { timeouts: {}, overrides: ['unreached-node'] } as const;
  expect(await scene.use('abort --take-over', { changed }, scene.other)).toMatchObject({ code: 76 });
  expect(scene.world.parameters.size).toBe(0);
});

it.each([new CheckFailed('the version command failed'), new NotPermitted('no sudo'), new ConfigError('another key')])(
  'can skip nodes that fail with %s',
  async (failure) => {
    const scene = open();
    await scene.use('run', { killedIn: 'prove-down' });
    const inspect = vi.spyOn(nodeFacts, 'inspectNode').mockRejectedValue(failure);
    onTestFinished(() => inspect.mockRestore());
    firstOf(scene).loginError = failure;
    const { error } = await scene.use('abort');
    expect(error).toMatchObject({
      exitCode: failure.exitCode,
      hint: expect.stringContaining('--allow-unreached-node abort'),
    });
    const changed = { timeouts: {}, overrides: ['unreached-node'] } as const;
    expect(await scene.use('abort', { changed })).toMatchObject({ code: 76 });
    expect(scene.world.parameters.size).toBe(0);
  },
);

it('reports which nodes an aborted restart has restarted', async () => {
  const scene = open({ options: { kind: 'restart', canary: 1 } });
  expect(await scene.use('run')).toMatchObject({ code: 75 });
  await expectAborted(scene);
  expect(endedOf(scene)).toContain('"nodes":{"rabbit@mq3":"done","rabbit@mq1":"to-do","rabbit@mq2":"to-do"}');
});

it('says that the run is still open if a rollback times out, and keeps the kind of the error', async () => {
  const scene = open();
  await scene.use('run', { killedIn: 'verify-drain' });
  const answers = () => {
    powerOff(scene.world, firstOf(scene));
    return true;
  };
  const { error } = await scene.use('abort', { answers });
  expect(error).toMatchObject({
    name: 'TimedOut',
    exitCode: 75,
    hint: expect.stringContaining('The run is still open'),
  });
});

it('keeps the message of an API that fails during a rollback', async () => {
  const scene = open();
  await scene.use('run', { killedIn: 'verify-drain' });
  const go = () => Promise.reject(new ApiUnavailable('server', 'HTTP 503', { reached: true }));
  const planning = vi.spyOn(rollingUpgrade, 'planRollback').mockResolvedValue({ words: undefined, go });
  onTestFinished(() => planning.mockRestore());
  const { error } = await scene.use('abort');
  expect(error).toMatchObject({
    message: 'HTTP 503',
    hint: expect.stringContaining('The run is still open'),
  });
});

it('says that the run is still open after Ctrl-C while it waits for a job', async () => {
  const scene = open();
  await scene.use('run', { killedOn: '"event":"waiting","node":"rabbit@mq3","state":"install"' });
  const [job] = [...firstOf(scene).jobs.values()].filter(({ state }) => state === 'running');
  expect(job).toBeDefined();
  const { error } = await scene.use('abort', { interruptedOn: '"event":"waiting"' });
  expect(error).toMatchObject({ message: 'interrupted: the run is still open' });
  await expectAborted(scene);
});

it('says that the run is still open after Ctrl-C at its question', async () => {
  const scene = open();
  await scene.use('run', { killedIn: 'verify-drain' });
  const answers = () => {
    throw new Interrupted('interrupted');
  };
  expect((await scene.use('abort', { answers })).error?.message).toBe('interrupted: the run is still open');
  await expectAborted(scene);
});
