import { afterEach, describe, expect, it, vi } from 'vitest';
import { Locked } from '../../../src/errors.ts';
import { restoredOrder } from '../../../src/operations/start-cluster/after-restore.ts';
import { startBroker } from '../simulation/machine.ts';
import { endedOf, openScene, type Scene } from '../simulation/scene.ts';
import { serves } from '../simulation/world.ts';

vi.mock('node:fs/promises', () => import('../simulation/files-at-once.ts'));
vi.mock('../../../src/runs/reach/open-members.ts', async () => {
  const cluster = await import('../simulation/simulated-cluster.ts');
  return { openMembers: cluster.openSimulatedMembers, openOutsiders: cluster.openSimulatedOutsiders };
});
vi.mock('../../../src/cluster/stored-runs/lock-record.ts', async (original) => ({
  ...(await original<typeof import('../../../src/cluster/stored-runs/lock-record.ts')>()),
  thisOwner: (await import('../simulation/owner.ts')).thisSimulatedOwner,
}));

const [mq1, mq2, mq3, mq4, mq5] = ['rabbit@mq1', 'rabbit@mq2', 'rabbit@mq3', 'rabbit@mq4', 'rabbit@mq5'] as const;

describe('the start order', () => {
  /** Without `writtenAt`, the data was not restored. */
  const node = (
    name: string,
    writtenAt?: number,
    { khepri = false, isRamNode = false, runs = false, isUnchanged = true } = {},
  ) => ({
    ...{ name, runs },
    machine: {
      ...{ restored: true, members: [], ranWith: [mq1, mq2, mq3], khepri, record: undefined },
      ...(writtenAt !== undefined && { copy: { directory: '/data', writtenAt, isRamNode, isUnchanged } }),
    },
  });
  const khepri = { khepri: true };

  it.each([
    ['forces the newest Mnesia copy', [node(mq1, 20), node(mq2, 30), node(mq3, 10)], [mq2, mq1, mq3], [], mq2],
    [
      'never forces a RAM node',
      [node(mq1, 20), node(mq2, 30, { isRamNode: true }), node(mq3, 10)],
      [mq1, mq2, mq3],
      [],
      mq1,
    ],
    [
      'forces nothing beside a running node',
      [node(mq1, 10), node(mq2, undefined, { runs: true }), node(mq3, 20)],
      [mq2, mq3, mq1],
      [],
      undefined,
    ],
    [
      'starts the newest majority of Khepri in parallel',
      [10, 50, 20, 40, 30].map((time, index) => node(`rabbit@mq${index + 1}`, time, khepri)),
      [mq2, mq4, mq5, mq3, mq1],
      [mq2, mq4, mq5],
      undefined,
    ],
    [
      'leaves an unreachable node out of that majority',
      [{ name: mq1, runs: false, machine: undefined }, node(mq2, 10, khepri), node(mq3, 20, khepri)],
      [mq1, mq3, mq2],
      [mq3, mq2],
      undefined,
    ],
  ])('%s', (_, nodes, order, majority, forced) => {
    const found = restoredOrder(nodes);
    expect([found?.order, found?.together, found?.restored]).toEqual([order, false, { majority, forced }]);
  });

  it.each([
    ['no data was restored', [node(mq1), node(mq2), node(mq3)]],
    ['a Mnesia node was not restored', [node(mq1, 30), node(mq2), node(mq3, 10)]],
    ['an older Mnesia copy was started since', [node(mq1, 30), node(mq2, 20, { isUnchanged: false }), node(mq3, 10)]],
    ['a Mnesia node is unreachable', [node(mq1, 30), { name: mq2, runs: false, machine: undefined }]],
  ])('is the usual one if %s', (_, nodes) => {
    expect(restoredOrder(nodes)).toBeUndefined();
  });
});

describe('start-cluster', () => {
  const start = { kind: 'start-cluster' } as const;
  let scene: Scene;
  afterEach(() => scene.end());

  /** Each copy lists all nodes as running. That of mq2 is the newest, that of mq1 the oldest. */
  async function restore() {
    scene = openScene({ options: { kind: 'stop-cluster', overrides: [] } });
    await scene.use('run');
    for (const [index, name] of [mq1, mq3, mq2].entries())
      Object.assign(scene.world.node(name), {
        restored: true,
        writtenAt: index + 1,
        isChanged: false,
        ranWith: [mq1, mq2, mq3],
      });
    scene.world.story.length = 0;
  }
  const started = () => scene.world.story.flatMap((line) => /(\S+) is up$/.exec(line)?.[1] ?? []);
  const forced = () => scene.world.nodes.filter(({ isForced }) => isForced).map(({ name }) => name);

  it.each(['start', 'await-boot', 'await-catchup'] as const)('keeps the order after a kill in %s', async (state) => {
    await restore();
    expect(await scene.useWith('run', start, { killedIn: state })).toMatchObject({ killed: true });
    expect(await scene.useWith('resume', start)).toMatchObject({ code: 0 });
    expect([started(), forced(), scene.world.violations]).toEqual([[mq2, mq3, mq1], [mq2], []]);
  });

  it('pauses on resume if another node was started since, and a new run warns', async () => {
    await restore();
    await scene.useWith('run', start, { killedIn: 'start' });
    scene.world.node(mq1).isChanged = true;
    expect(await scene.useWith('resume', start)).toMatchObject({ code: 75 });
    expect(endedOf(scene)).toMatch(/mq1 was started after the restore.*Abort this run and plan a new one/);
    expect(await scene.useWith('abort', start)).toMatchObject({ code: 76 });
    await scene.useWith('run', start, { killedIn: 'start-all' });
    expect(JSON.stringify(scene.events)).toContain('the newest copy cannot start first');
    expect(forced()).toEqual([]);
  });

  it.each(['resume', 'run'] as const)(
    'leaves no force behind after a failed boot, and %s forces again',
    async (next) => {
      await restore();
      const newest = scene.world.node(mq2);
      newest.mishaps.add('boot-fails');
      expect(await scene.useWith('run', start)).toMatchObject({ code: 75 });
      expect(forced()).toEqual([]);
      newest.mishaps.clear();
      newest.isChanged = true;
      if (next === 'run') await scene.useWith('abort', start);
      expect(await scene.useWith(next, start)).toMatchObject({ code: 0 });
      expect([started(), forced()]).toEqual([[mq2, mq3, mq1], [mq2]]);
    },
  );

  it('warns if the oldest copy already runs', async () => {
    await restore();
    for (const [index, name] of [mq2, mq3, mq1].entries()) scene.world.node(name).writtenAt = index + 1;
    await scene.useWith('run', start, { killedIn: 'await-boot' });
    await scene.useWith('abort', start);
    scene.world.node(mq1).writtenAt = 0;
    await scene.useWith('run', start);
    expect(JSON.stringify(scene.events)).toContain('the newest copy cannot start first');
  });

  /** Leaves every node up with its marker, and a backup's lock in the cluster. The restore was on 2026-06-01. */
  async function runningWithLock(started: string) {
    await restore();
    await scene.useWith('run', start, { killedIn: 'verify' });
    expect(await scene.useWith('abort', start)).toMatchObject({ code: 76 });
    const held = { run: 'old', kind: 'backup', members: [mq1, mq2, mq3], paused: false, started, beat: 3 };
    const owner = { user: 'ops', host: 'elsewhere', pid: 1 };
    scene.world.parameters.set('rabbitctl_lock', { ...held, owner, heartbeat: '' });
  }

  it('cleans up after an aborted run, although every node is up', async () => {
    await runningWithLock('2026-05-01T00:00:00Z');
    expect(await scene.useWith('run', start)).toMatchObject({ code: 0 });
    expect([scene.world.parameters.size, scene.world.nodes.some(({ restored }) => restored)]).toEqual([0, false]);
  });

  it('keeps the lock of a backup that began after the restore', async () => {
    await runningWithLock('2026-07-01T00:00:00Z');
    expect(await scene.useWith('run', start)).toMatchObject({ error: expect.any(Locked) });
    expect(scene.world.parameters.get('rabbitctl_lock')).toMatchObject({ run: 'old' });
  });

  it('warns if the node that stopped last was not restored, and another node is unreachable', async () => {
    await restore();
    Object.assign(scene.world.node(mq1), { restored: false, writtenAt: undefined, ranWith: [mq1] });
    scene.world.node(mq3).on = false;
    await scene.useWith('run', { ...start, overrides: ['unreached-node'] }, { killedIn: 'start' });
    expect(JSON.stringify(scene.events)).toContain('a node was not restored or was started since');
  });

  it('lets a forced boot finish before an abort removes the force', async () => {
    await restore();
    await scene.useWith('run', start, { killedIn: 'start' });
    const newest = scene.world.node(mq2);
    newest.isForced = true;
    startBroker(scene.world, newest, undefined);
    expect(await scene.useWith('abort', start)).toMatchObject({ code: 76 });
    await scene.sleep(120);
    expect([started(), forced(), scene.world.violations]).toEqual([[mq2], [], []]);
  });

  it('warns at once on abort if the machine of the forced node is unreachable', async () => {
    await restore();
    await scene.useWith('run', start, { killedIn: 'start' });
    scene.world.node(mq2).on = false;
    const earlier = scene.events.length;
    await scene.useWith('abort', start);
    const events = scene.events.slice(earlier);
    expect(events.filter(({ event }) => event === 'waiting')).toEqual([]);
    expect(JSON.stringify(events)).toContain('delete the file force_load');
  });

  it('removes the force on abort', async () => {
    await restore();
    await scene.useWith('run', start, { killedIn: 'start' });
    scene.world.node(mq2).isForced = true;
    expect(await scene.useWith('abort', start)).toMatchObject({ code: 76 });
    expect(forced()).toEqual([]);
  });

  it('warns about replicas that find no leader, and starts the other nodes', async () => {
    await restore();
    scene.world.node(mq3).leaderless = 2;
    expect(await scene.useWith('run', start)).toMatchObject({ code: 0 });
    expect(scene.events.filter(({ event }) => event === 'warning')).toMatchObject([
      { node: mq3, message: expect.stringContaining('replicas without a leader: 2') },
    ]);
    expect(scene.world.nodes.every(serves)).toBe(true);
  });
});
