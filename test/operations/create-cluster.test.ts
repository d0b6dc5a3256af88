import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, describe, expect, it, vi } from 'vitest';
import type { StateName } from '../../src/cluster/stored-runs/state-name.ts';
import { killedAtAnyStep } from './simulation/killed-at-any-step.ts';
import { endedOf, openScene, type Scene } from './simulation/scene.ts';
import { serves } from './simulation/world.ts';
import type { AnyOptions } from './specs.ts';

vi.mock('node:fs/promises', () => import('./simulation/files-at-once.ts'));
// Simulated time would run on while a real stream waits for the disk.
vi.mock('node:fs', async (original) => {
  const fs = await original<typeof import('node:fs')>();
  return {
    ...fs,
    async *createReadStream(file: string) {
      yield fs.readFileSync(file);
    },
  };
});
vi.mock('../../src/runs/reach/open-members.ts', async () => {
  const cluster = await import('./simulation/simulated-cluster.ts');
  return { openMembers: cluster.openSimulatedMembers, openOutsiders: cluster.openSimulatedOutsiders };
});
vi.mock('../../src/cluster/stored-runs/lock-record.ts', async (original) => ({
  ...(await original<typeof import('../../src/cluster/stored-runs/lock-record.ts')>()),
  thisOwner: (await import('./simulation/owner.ts')).thisSimulatedOwner,
}));

const all = ['rabbit@mq1', 'rabbit@mq2', 'rabbit@mq3'];
let current: Scene | undefined;
/** Three standalone nodes. */
function open(more: Partial<AnyOptions> = {}): Scene {
  current = openScene({ options: { kind: 'create-cluster', nodes: all, overrides: [], ...more } });
  current.world.queues.length = 0;
  for (const name of all.slice(1)) current.world.nonMembers.add(name);
  return current;
}
afterEach(() => {
  expect(current?.world.violations).toEqual([]);
  current?.end();
});

const joins = ({ world }: Scene) => world.story.flatMap((line) => /(\S+): join_cluster$/.exec(line)?.[1] ?? []);

function expectFormed(scene: Scene): void {
  expect(scene.world.nonMembers.size).toBe(0);
  expect(scene.world.nodes.every(serves)).toBe(true);
  expect(scene.world.parameters.size).toBe(0);
}

it('joins the nodes to the first one in turn and names the cluster', async () => {
  const scene = open({ clusterName: 'prod' });
  expect(await scene.use('run')).toMatchObject({ code: 0 });
  expectFormed(scene);
  expect(joins(scene)).toEqual(['rabbit@mq2', 'rabbit@mq3']);
  expect(scene.world.clusterName).toBe('prod');
  expect(endedOf(scene)).toContain('rabbit@mq1, rabbit@mq2, rabbit@mq3 form a cluster, as confirmed by each node');
});

it('does nothing the second time', async () => {
  const scene = open();
  await scene.use('run');
  const before = scene.world.revision;
  expect(await scene.use('run')).toMatchObject({ code: 0 });
  expect(endedOf(scene)).toContain('"outcome":"nothing-to-do"');
  expect(scene.world.revision).toBe(before);
});

it('skips a node that is already a member', async () => {
  const scene = open();
  scene.world.nonMembers.delete('rabbit@mq2');
  expect(await scene.use('run')).toMatchObject({ code: 0 });
  expectFormed(scene);
  expect(joins(scene)).toEqual(['rabbit@mq3']);
});

it('a blocker on one node leaves all nodes unchanged', async () => {
  const scene = open();
  scene.world.node('rabbit@mq3').ownQueues = ['orders'];
  const before = scene.world.revision;
  expect(await scene.use('run')).toMatchObject({ code: 69 });
  expect([scene.world.revision, scene.world.parameters.size, scene.world.nonMembers.size]).toEqual([before, 0, 2]);
});

it('nodes that join must reach each other, too', async () => {
  const scene = open();
  scene.world.node('rabbit@mq3').networkFaults.push('closed mq2:25672');
  expect(await scene.use('run')).toMatchObject({ code: 69 });
  expect(scene.world.nonMembers.size).toBe(2);
});

it('all nodes get the cookie of the first node', async () => {
  const scene = open({ syncCookie: true });
  for (const name of all.slice(1)) scene.world.node(name).cookie = `of ${name}`;
  expect(await scene.use('run')).toMatchObject({ code: 0 });
  expectFormed(scene);
  expect(scene.world.nodes.map(({ cookie }) => cookie)).toEqual(['one', 'one', 'one']);
});

const states: readonly StateName[] = ['reset', 'join', 'start-app', 'await-rejoin', 'verify'];
it.each(states)('a run that dies in %s can be resumed', async (state) => {
  const scene = open();
  expect(await scene.use('run', { killedIn: state })).toMatchObject({ killed: true });
  expect(await scene.use('resume')).toMatchObject({ code: 0 });
  expectFormed(scene);
  expect(joins(scene)).toEqual(['rabbit@mq2', 'rabbit@mq3']);
});

it('a run that dies at any step can be resumed, from this or another machine', () => killedAtAnyStep(open, 5));

it('a join that fails leaves the others alone, and can be resumed', async () => {
  const scene = open();
  scene.world.node('rabbit@mq2').mishaps.add('join-fails');
  expect(await scene.use('run')).toMatchObject({ code: 75 });
  expect(endedOf(scene)).toContain('"rabbit@mq2":"half-way","rabbit@mq3":"to-do"');
  expect(joins(scene)).toEqual([]);
  expect(await scene.use('resume')).toMatchObject({ code: 0 });
  expectFormed(scene);
});

describe('the cluster setup', () => {
  const directory = mkdtempSync(join(tmpdir(), 'rabbitctl-gifts-'));
  afterAll(() => rmSync(directory, { recursive: true, force: true }));
  const file = (name: string, text: string) => {
    writeFileSync(join(directory, name), text);
    return join(directory, name);
  };
  const gifts = (): Partial<AnyOptions> => ({
    ...{ clusterName: 'prod', admin: 'boss', adminPasswordFile: file('password', 'of the boss\n'), guest: 'delete' },
    definitions: file('definitions.json', '{"vhosts":[{"name":"shop"}]}'),
  });
  function expectGiven(scene: Scene): void {
    expectFormed(scene);
    expect(scene.world.clusterName).toBe('prod');
    expect([...scene.world.users]).toEqual([['boss', { password: 'of the boss', tags: 'administrator' }]]);
    expect([...scene.world.vhosts]).toEqual(['shop']);
    expect(JSON.stringify([scene.world.story, scene.events])).not.toContain('of the boss');
  }

  it.each([
    [{}, 0],
    [{ import: 60 }, 75],
  ])('gives a slow import the timeout of its state: %o', async (timeouts, code) => {
    const scene = open({ ...gifts(), timeouts });
    scene.world.importMs = 120_000;
    expect(await scene.use('run')).toMatchObject({ code });
  });

  it('is applied only once', async () => {
    const scene = open(gifts());
    expect(await scene.use('run')).toMatchObject({ code: 0, error: undefined });
    expectGiven(scene);
    const before = scene.world.story.length;
    expect(await scene.use('run')).toMatchObject({ code: 0 });
    expect(endedOf(scene)).toContain('"outcome":"nothing-to-do"');
    expect(scene.world.story.slice(before).join()).not.toContain('user boss');
  });

  it('is applied to an existing cluster, with a password prompt', async () => {
    const scene = open({ admin: 'boss' });
    scene.world.nonMembers.clear();
    expect(await scene.use('run')).toMatchObject({ code: 0 });
    expect(scene.world.users.get('boss')).toEqual({ password: 'a secret', tags: 'administrator' });
  });

  it('an existing user keeps its password', async () => {
    const scene = open(gifts());
    scene.world.users.set('boss', { password: 'old', tags: 'monitoring' });
    expect(await scene.use('run')).toMatchObject({ code: 0 });
    expect(scene.world.users.get('boss')).toEqual({ password: 'old', tags: 'monitoring,administrator' });
  });

  it('guest gets another password, once', async () => {
    const scene = open({ guest: 'change-password', guestPasswordFile: file('guest', 'another\n') });
    expect(await scene.use('run')).toMatchObject({ code: 0 });
    expect(scene.world.users.get('guest')?.password).toBe('another');
    await scene.use('run');
    expect(endedOf(scene)).toContain('"outcome":"nothing-to-do"');
  });

  it('changes only the lock if the password file is missing', async () => {
    const scene = open({ ...gifts(), adminPasswordFile: join(directory, 'nowhere') });
    expect(await scene.use('run')).toMatchObject({ code: 75 });
    expect(endedOf(scene)).toContain('cannot be read: no such file');
    expect(scene.world.nonMembers.size).toBe(2);
  });

  it.each(['name', 'import', 'admin', 'verify', 'release', 'guest'] as const)(
    'a run that dies in %s can be resumed',
    async (state) => {
      const scene = open(gifts());
      expect(await scene.use('run', { killedIn: state })).toMatchObject({ killed: true });
      expect(await scene.use('resume')).toMatchObject({ code: 0 });
      expectGiven(scene);
    },
  );
});
