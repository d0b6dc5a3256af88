import { rmSync } from 'node:fs';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { recordedRuns } from '../../src/operations/engine/journal.js';
import { runsTier } from '../tiers.js';
import { crash, powerOff, powerOn } from './simulation/machine.js';
import { endedOf, openScene, patch, type Scene, series, statesOf } from './simulation/scene.js';
import { serves, type WorldShape } from './simulation/world.js';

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
function open(shape: WorldShape, size = 3): Scene {
  scene?.end();
  scene = openScene({ shape, size, options: { kind: 'upgrade-all-at-once' } });
  return scene;
}
afterEach(() => scene?.end());

/** All nodes serve with this package, and the run has left nothing. */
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
    const of = open(shape, size);
    expect(await of.use('run'), endedOf(of)).toMatchObject({ code: 0 });
    expectAllOn(of, shape.new);
    const states = statesOf(of);
    expect(states.indexOf('export')).toBeLessThan(states.indexOf('stop'));
    expect(states.lastIndexOf('prove-down')).toBeLessThan(states.indexOf('install'));
    expect(states.lastIndexOf('install')).toBeLessThan(states.indexOf('start'));
    await of.use('run');
    expect(endedOf(of)).toContain('nothing-to-do');
  });

  it.each(['resume', 'abort'] as const)(
    '%s ends a run that was killed at any step, from either machine',
    async (action) => {
      for (let step = 60; ; step += runsTier('all') ? 23 : 97) {
        const of = open(shape);
        if (!(await of.use('run', { killedAt: step })).killed) break;
        if (of.world.parameters.size < 2) continue;
        const ending = await of.use(`${action} --take-over`, {}, step % 2 === 0 ? of.one : of.other);
        expect(ending, `step ${step}: ${of.world.story.slice(-12).join('\n')}`).toMatchObject({
          code: action === 'resume' ? 0 : 76,
        });
        expectAllOn(
          of,
          action === 'resume' || of.world.nodes.some((node) => node.hasBootedNew) ? shape.new : shape.old,
        );
      }
    },
  );

  it.each(['resume', 'abort'] as const)('%s follows an abort that was killed at any step', async (action) => {
    for (let step = 30; ; step += runsTier('all') ? 29 : 101) {
      const of = open(shape);
      of.world.nodes[1]?.mishaps.add('install-fails-half');
      expect((await of.use('run')).code).toBe(75);
      expect(endedOf(of)).toContain('The outage has begun');
      if (!(await of.use('abort', { killedAt: step })).killed || of.world.parameters.size < 2) break;
      await of.use(`${action} --take-over`);
      expectAllOn(of, action === 'resume' ? shape.new : shape.old);
    }
  });

  it('abort restores all nodes if the new version boots nowhere', async () => {
    const of = open(shape);
    for (const node of of.world.nodes) node.mishaps.add('boot-fails');
    expect((await of.use('run')).code).toBe(75);
    const install = () => {
      for (const node of of.world.nodes) node.mishaps.clear();
    };
    expect(await of.use('abort', { meanwhile: { install } })).toMatchObject({ code: 76 });
    expectAllOn(of, shape.old);
  });
});

const stopOrder = (of: Scene) =>
  (recordedRuns(of.one.stateDirectory)[0]?.plan.nodes ?? []).map(({ name }) => of.world.node(name));

it('abort keeps the new version once a node was up, and names the node that does not start', async () => {
  const of = open(patch);
  await of.use('run', { meanwhile: { install: () => stopOrder(of)[0]?.mishaps.add('boot-fails') } });
  expect(await of.use('abort')).toMatchObject({ code: 76 });
  expect(of.world.nodes.map(({ disk }) => disk.version)).toEqual([patch.new, patch.new, patch.new]);
  expect(endedOf(of)).toContain(`not in service: ${stopOrder(of)[0]?.name}"`);
});

it('copies the data again if an interrupted abort has used up the copy', async () => {
  const of = open(series);
  for (const node of of.world.nodes) node.mishaps.add('boot-fails');
  await of.use('run');
  expect((await of.use('abort', { killedIn: 'start-all' })).killed).toBe(true);
  const copies = () => of.world.nodes.map(({ dataCopies }) => dataCopies.size);
  expect(copies()).toEqual([0, 0, 0]);
  await of.use('resume --take-over', { killedIn: 'start-all' });
  expect(copies()).toEqual([1, 1, 1]);
});

it('starts another node first if the node that was to stop last has crashed', async () => {
  const of = open(patch);
  await of.use('run', { killedIn: 'stop' });
  for (const node of stopOrder(of).slice(-1)) crash(of.world, node, false);
  await of.use('resume --take-over');
  expectAllOn(of, patch.new);
});

it('stops an old broker that a reboot started during the outage', async () => {
  const of = open(patch);
  await of.use('run', { killedIn: 'install' });
  for (const node of stopOrder(of).slice(-1)) {
    powerOff(of.world, node);
    powerOn(of.world, node);
  }
  await of.sleep(400);
  expect(of.world.nodes.filter(serves)).toHaveLength(1);
  await of.use('resume --take-over');
  expectAllOn(of, patch.new);
});

it('keeps other runs out of the stopped cluster, and shows its status to other machines', async () => {
  const of = open(patch);
  await of.use('run', { killedIn: 'install' });
  for (const action of ['run', 'resume', 'abort'] as const) {
    expect((await of.use(action, {}, of.other)).error?.message).toContain('has locked this cluster');
  }
  await of.sleep(60);
  expect((await of.use('status', {}, of.other)).printed).toMatch(/--all-at-once[\s\S]*resume --take-over/);
  expect(await of.useWith('run', { kind: 'start-cluster' })).toMatchObject({
    code: 69,
    printed: expect.stringContaining('--all-at-once'),
  });
});

it('a reader of rolling runs accepts neither its lock nor its journal', async () => {
  const of = open(patch);
  await of.use('run', { killedIn: 'remember' });
  const resumeRolling = async () => (await of.useWith('resume --take-over', { kind: 'upgrade' })).error?.message;
  expect(await resumeRolling()).toContain('has locked this cluster');
  of.world.parameters.clear();
  expect(await resumeRolling()).toContain('there is no unfinished');
});

describe('a take-over without a journal', () => {
  const abortSkipping = (of: Scene) => {
    rmSync(of.one.stateDirectory, { recursive: true });
    return of.use('abort --take-over');
  };
  const skipping = { overrides: ['unsupported-path', 'unreached-node'] } as const;

  it('needs no stop record', async () => {
    const of = open(patch);
    await of.use('run', { killedIn: 'install' });
    for (const node of of.world.nodes) node.stopRecord = undefined;
    expect(await of.use('resume --take-over', {}, of.other)).toMatchObject({ code: 0 });
    expectAllOn(of, patch.new);
  });

  it('rolls nothing back if an unreachable machine may have booted the new version', async () => {
    const of = open(patch);
    await of.useWith('run', skipping, { killedIn: 'start' });
    for (const node of stopOrder(of).slice(-1)) powerOff(of.world, node);
    await abortSkipping(of);
    expect(of.world.nodes.map(({ disk }) => disk.version)).toEqual([patch.new, patch.new, patch.new]);
    expect(JSON.stringify(of.told)).toContain('No node is rolled back');
  });

  it('ends the run although a skipped machine keeps its lock', async () => {
    const of = open(patch);
    await of.useWith('run', skipping, { killedIn: 'prove-down' });
    const skipped = stopOrder(of).slice(0, 1);
    for (const node of skipped) powerOff(of.world, node);
    expect(await abortSkipping(of)).toMatchObject({ code: 76 });
    for (const node of skipped) powerOn(of.world, node);
    await of.sleep(400);
    expect(await of.useWith('run', { kind: 'stop-cluster' })).toMatchObject({ code: 0 });
    expect(skipped[0]?.outageLock).toBeDefined();
    for (const action of ['status', 'resume --take-over'] as const) {
      expect((await of.use(action, {}, of.other)).error).toMatchObject({
        hint: expect.stringContaining('start-cluster'),
      });
    }
  });
});

it.each(['upgrade-all-at-once', 'restart'] as const)('a take-over of %s asks about stored programs', async (kind) => {
  const hookAfter = { argv: ['notify', 'the team'], where: 'node' } as const;
  scene = openScene({ options: { kind, hookAfter } });
  await scene.use('run', { killedIn: 'stop' });
  expect(JSON.stringify(scene.world.nodes.map(({ stopRecord }) => stopRecord))).not.toContain('notify');
  const line = "--hook-after, on the nodes: notify 'the team'";
  const events = scene.told.length;
  for (const action of ['resume --take-over', 'abort --take-over'] as const) {
    const answers = vi.fn(() => false);
    expect(await scene.use(action, { answers }, scene.other)).toMatchObject({ code: 75 });
    expect(answers.mock.calls).toEqual([[expect.stringContaining(line)]]);
  }
  expect(scene.told).toHaveLength(events);
  await scene.use('resume --take-over', { killedIn: 'start' }, scene.other);
  expect(scene.told[events]).toMatchObject({ event: 'note', message: expect.stringContaining(line) });
});
