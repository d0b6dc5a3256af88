import { rmSync } from 'node:fs';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { recordedRuns } from '../../src/runs/records/journal.ts';
import { runsTier } from '../runner/tiers.ts';
import { finishKilledRun } from './simulation/killed-at-any-step.ts';
import { crash, powerOff, powerOn } from './simulation/machine.ts';
import { endedOf, openScene, patch, type Scene, series, statesOf } from './simulation/scene.ts';
import { serves, type WorldShape } from './simulation/world.ts';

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
function open(shape: WorldShape, size = 3): Scene {
  current?.end();
  current = openScene({ shape, size, options: { kind: 'upgrade-all-at-once' } });
  return current;
}
afterEach(() => current?.end());

/** Expects all nodes to serve with this package, and the run to have left nothing behind. */
function expectAllOn({ world }: Scene, version: string | undefined): void {
  const story = world.story.slice(-30).join('\n');
  expect([world.violations, world.parameters.has('rabbitctl_lock')], story).toEqual([[], false]);
  for (const node of world.nodes) {
    const { broker, disk, dataCopies, stopRecord, outageLock } = node;
    expect([serves(node), broker?.package, disk.held, dataCopies.size, stopRecord, outageLock], story).toEqual([
      true,
      version,
      false,
      0,
      undefined,
      undefined,
    ]);
  }
}

describe.each([
  ['Mnesia', patch],
  ['Khepri and another series', series],
])('with %s', (_, shape) => {
  it.each([1, 2, 3])('stops all of %i nodes, then installs, then starts', async (size) => {
    const scene = open(shape, size);
    expect(await scene.use('run'), endedOf(scene)).toMatchObject({ code: 0 });
    expectAllOn(scene, shape.new);
    const states = statesOf(scene);
    expect(states.indexOf('export')).toBeLessThan(states.indexOf('stop'));
    expect(states.lastIndexOf('prove-down')).toBeLessThan(states.indexOf('install'));
    expect(states.lastIndexOf('install')).toBeLessThan(states.indexOf('start'));
    await scene.use('run');
    expect(endedOf(scene)).toContain('nothing-to-do');
  });

  it.each(['resume', 'abort'] as const)(
    '%s ends a run that was killed at any step, from either machine',
    async (action) => {
      for (let step = 60; ; step += runsTier('all') ? 23 : 97) {
        const scene = open(shape);
        if (!(await scene.use('run', { killedAt: step })).killed) break;
        if (scene.world.parameters.size < 2) {
          await finishKilledRun(scene, `step ${step}`, scene.one);
          expectAllOn(scene, shape.new);
          continue;
        }
        const ending = await scene.use(`${action} --take-over`, {}, step % 2 === 0 ? scene.one : scene.other);
        expect(ending, `step ${step}: ${scene.world.story.slice(-12).join('\n')}`).toMatchObject({
          code: action === 'resume' ? 0 : 76,
        });
        expectAllOn(
          scene,
          action === 'resume' || scene.world.nodes.some((node) => node.hasBootedNew) ? shape.new : shape.old,
        );
      }
    },
  );

  it.each(['resume', 'abort'] as const)('%s follows an abort that was killed at any step', async (action) => {
    for (let step = 30; ; step += runsTier('all') ? 29 : 101) {
      const scene = open(shape);
      scene.world.nodes[1]?.mishaps.add('install-fails-half');
      expect((await scene.use('run')).code).toBe(75);
      expect(endedOf(scene)).toContain('The downtime has begun');
      if (!(await scene.use('abort', { killedAt: step })).killed) break;
      // The abort was killed while it released the lock, so its work must be done.
      if (scene.world.parameters.size < 2) {
        expectAllOn(scene, shape.old);
        continue;
      }
      expect((await scene.use(`${action} --take-over`)).code, endedOf(scene)).toBe(action === 'resume' ? 0 : 76);
      expectAllOn(scene, action === 'resume' ? shape.new : shape.old);
    }
  });

  it('abort restores all nodes if the new version boots nowhere', async () => {
    const scene = open(shape);
    for (const node of scene.world.nodes) node.mishaps.add('boot-fails');
    expect((await scene.use('run')).code).toBe(75);
    const install = () => {
      for (const node of scene.world.nodes) node.mishaps.clear();
    };
    expect(await scene.use('abort', { meanwhile: { install } })).toMatchObject({ code: 76 });
    expectAllOn(scene, shape.old);
  });
});

const stopOrder = (scene: Scene) =>
  (recordedRuns(scene.one.stateDirectory)[0]?.plan.nodes ?? []).map(({ name }) => scene.world.node(name));

it('abort keeps the new version once a node was up, and names the node that does not start', async () => {
  const scene = open(patch);
  await scene.use('run', { meanwhile: { install: () => stopOrder(scene)[0]?.mishaps.add('boot-fails') } });
  expect(await scene.use('abort')).toMatchObject({ code: 76 });
  expect(scene.world.nodes.map(({ disk }) => disk.version)).toEqual([patch.new, patch.new, patch.new]);
  expect(endedOf(scene)).toContain(`not in service: ${stopOrder(scene)[0]?.name}"`);
});

it('copies the data again if an interrupted abort has used up the copy', async () => {
  const scene = open(series);
  for (const node of scene.world.nodes) node.mishaps.add('boot-fails');
  await scene.use('run');
  expect((await scene.use('abort', { killedIn: 'start-all' })).killed).toBe(true);
  const copies = () => scene.world.nodes.map(({ dataCopies }) => dataCopies.size);
  expect(copies()).toEqual([0, 0, 0]);
  await scene.use('resume --take-over', { killedIn: 'start-all' });
  expect(copies()).toEqual([1, 1, 1]);
});

it('starts another node first if the node that was to stop last has crashed', async () => {
  const scene = open(patch);
  await scene.use('run', { killedIn: 'stop' });
  for (const node of stopOrder(scene).slice(-1)) crash(scene.world, node, false);
  await scene.use('resume --take-over');
  expectAllOn(scene, patch.new);
});

it('stops an old broker that a reboot started during the outage', async () => {
  const scene = open(patch);
  await scene.use('run', { killedIn: 'install' });
  for (const node of stopOrder(scene).slice(-1)) {
    powerOff(scene.world, node);
    powerOn(scene.world, node);
  }
  await scene.sleep(400);
  expect(scene.world.nodes.filter(serves)).toHaveLength(1);
  await scene.use('resume --take-over');
  expectAllOn(scene, patch.new);
});

it('keeps other runs out of the stopped cluster, and shows its status to other machines', async () => {
  const scene = open(patch);
  await scene.use('run', { killedIn: 'install' });
  for (const action of ['run', 'resume', 'abort'] as const) {
    expect((await scene.use(action, {}, scene.other)).error?.message).toContain('has locked this cluster');
  }
  await scene.sleep(60);
  expect((await scene.use('status', {}, scene.other)).printed).toMatch(/--all-at-once[\s\S]*resume --take-over/);
  expect(await scene.useWith('run', { kind: 'start-cluster' })).toMatchObject({
    code: 69,
    printed: expect.stringContaining('--all-at-once'),
  });
});

it('a reader of rolling runs accepts neither its lock nor its journal', async () => {
  const scene = open(patch);
  await scene.use('run', { killedIn: 'remember' });
  const resumeRolling = async () => (await scene.useWith('resume --take-over', { kind: 'upgrade' })).error?.message;
  expect(await resumeRolling()).toContain('has locked this cluster');
  scene.world.parameters.clear();
  expect(await resumeRolling()).toContain('there is no unfinished');
});

describe('a take-over without a journal', () => {
  const abortSkipping = (scene: Scene) => {
    rmSync(scene.one.stateDirectory, { recursive: true });
    return scene.use('abort --take-over');
  };
  const skipping = { overrides: ['unsupported-path', 'unreached-node'] } as const;

  it('needs no stop record', async () => {
    const scene = open(patch);
    await scene.use('run', { killedIn: 'install' });
    for (const node of scene.world.nodes) node.stopRecord = undefined;
    expect(await scene.use('resume --take-over', {}, scene.other)).toMatchObject({ code: 0 });
    expectAllOn(scene, patch.new);
  });

  it('rolls nothing back if an unreachable machine may have booted the new version', async () => {
    const scene = open(patch);
    await scene.useWith('run', skipping, { killedIn: 'start' });
    for (const node of stopOrder(scene).slice(-1)) powerOff(scene.world, node);
    await abortSkipping(scene);
    expect(scene.world.nodes.map(({ disk }) => disk.version)).toEqual([patch.new, patch.new, patch.new]);
    expect(JSON.stringify(scene.events)).toContain('No node is rolled back');
  });

  it('ends the run although a skipped machine keeps its lock', async () => {
    const scene = open(patch);
    await scene.useWith('run', skipping, { killedIn: 'prove-down' });
    const skipped = stopOrder(scene).slice(0, 1);
    for (const node of skipped) powerOff(scene.world, node);
    expect(await abortSkipping(scene)).toMatchObject({ code: 76 });
    for (const node of skipped) powerOn(scene.world, node);
    await scene.sleep(400);
    expect(await scene.useWith('run', { kind: 'stop-cluster' })).toMatchObject({ code: 0 });
    expect(skipped[0]?.outageLock).toBeDefined();
    for (const action of ['status', 'resume --take-over'] as const) {
      expect((await scene.use(action, {}, scene.other)).error).toMatchObject({
        hint: expect.stringContaining('start-cluster'),
      });
    }
  });
});

it('a take-over asks about the programs that the machines store', async () => {
  const hookAfter = { argv: ['notify', 'the team'], where: 'node' } as const;
  current = openScene({ options: { kind: 'upgrade-all-at-once', hookAfter } });
  await current.use('run', { killedIn: 'stop' });
  expect(JSON.stringify(current.world.nodes.map(({ stopRecord }) => stopRecord))).not.toContain('notify');
  const line = "--hook-after, on the nodes: notify 'the team'";
  const eventCount = current.events.length;
  for (const action of ['resume --take-over', 'abort --take-over'] as const) {
    const answers = vi.fn(() => false);
    expect(await current.use(action, { answers }, current.other)).toMatchObject({ code: 75 });
    expect(answers.mock.calls).toEqual([[expect.stringContaining(line)]]);
  }
  expect(current.events).toHaveLength(eventCount);
  await current.use('resume --take-over', { killedIn: 'start' }, current.other);
  expect(current.events[eventCount]).toMatchObject({ event: 'note', message: expect.stringContaining(line) });
});
