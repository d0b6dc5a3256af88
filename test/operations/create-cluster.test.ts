import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, describe, expect, it, vi } from 'vitest';
import type { StateName } from '../../src/cluster/lock/state-name.js';
import type { RunOptions } from '../../src/operations/engine/run-options.js';
import { killedAtAnyStep } from './simulation/killed-at-any-step.js';
import { endedOf, openScene, type Scene } from './simulation/scene.js';
import { serves } from './simulation/world.js';

vi.mock('node:fs/promises', () => import('./simulation/files-at-once.js'));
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
vi.mock('../../src/operations/engine/open-members.js', async () => {
  const cluster = await import('./simulation/simulated-cluster.js');
  return { openMembers: cluster.openSimulatedMembers, openOutsiders: cluster.openSimulatedOutsiders };
});
vi.mock('../../src/cluster/lock/lock-record.js', async (original) => ({
  ...(await original<typeof import('../../src/cluster/lock/lock-record.js')>()),
  thisOwner: (await import('./simulation/owner.js')).thisSimulatedOwner,
}));

const all = ['rabbit@mq1', 'rabbit@mq2', 'rabbit@mq3'];
let scene: Scene | undefined;
/** Three standalone nodes. */
function open(more: Partial<RunOptions> = {}): Scene {
  scene = openScene({ options: { kind: 'create-cluster', nodes: all, overrides: [], ...more } });
  scene.world.queues.length = 0;
  for (const name of all.slice(1)) scene.world.strangers.add(name);
  return scene;
}
afterEach(() => {
  expect(scene?.world.violations).toEqual([]);
  scene?.end();
});

const joins = ({ world }: Scene) => world.story.flatMap((line) => /(\S+): join_cluster$/.exec(line)?.[1] ?? []);

function expectFormed(of: Scene): void {
  expect(of.world.strangers.size).toBe(0);
  expect(of.world.nodes.every(serves)).toBe(true);
  expect(of.world.parameters.size).toBe(0);
}

it('joins the nodes to the first one in turn and names the cluster', async () => {
  const of = open({ clusterName: 'prod' });
  expect(await of.use('run')).toMatchObject({ code: 0 });
  expectFormed(of);
  expect(joins(of)).toEqual(['rabbit@mq2', 'rabbit@mq3']);
  expect(of.world.clusterName).toBe('prod');
  expect(endedOf(of)).toContain('rabbit@mq1, rabbit@mq2, rabbit@mq3 form a cluster, as confirmed by each node');
});

it('does nothing the second time', async () => {
  const of = open();
  await of.use('run');
  const before = of.world.revision;
  expect(await of.use('run')).toMatchObject({ code: 0 });
  expect(endedOf(of)).toContain('"outcome":"nothing-to-do"');
  expect(of.world.revision).toBe(before);
});

it('skips a node that is already a member', async () => {
  const of = open();
  of.world.strangers.delete('rabbit@mq2');
  expect(await of.use('run')).toMatchObject({ code: 0 });
  expectFormed(of);
  expect(joins(of)).toEqual(['rabbit@mq3']);
});

it('a blocker on one node leaves all nodes unchanged', async () => {
  const of = open();
  of.world.node('rabbit@mq3').ownQueues = ['orders'];
  const before = of.world.revision;
  expect(await of.use('run')).toMatchObject({ code: 69 });
  expect([of.world.revision, of.world.parameters.size, of.world.strangers.size]).toEqual([before, 0, 2]);
});

it('nodes that join must reach each other, too', async () => {
  const of = open();
  of.world.node('rabbit@mq3').ways.push('closed mq2:25672');
  expect(await of.use('run')).toMatchObject({ code: 69 });
  expect(of.world.strangers.size).toBe(2);
});

it('all get the cookie of the first one', async () => {
  const of = open({ syncCookie: true });
  for (const name of all.slice(1)) of.world.node(name).cookie = `of ${name}`;
  expect(await of.use('run')).toMatchObject({ code: 0 });
  expectFormed(of);
  expect(of.world.nodes.map(({ cookie }) => cookie)).toEqual(['one', 'one', 'one']);
});

const states: readonly StateName[] = ['reset', 'join', 'start-app', 'await-rejoin', 'verify'];
it.each(states)('a run that dies in %s can be resumed', async (state) => {
  const of = open();
  expect(await of.use('run', { killedIn: state })).toMatchObject({ killed: true });
  expect(await of.use('resume')).toMatchObject({ code: 0 });
  expectFormed(of);
  expect(joins(of)).toEqual(['rabbit@mq2', 'rabbit@mq3']);
});

it('a run that dies at any step can be resumed, from this or another machine', { timeout: 120_000 }, () =>
  killedAtAnyStep(open, 5),
);

it('a join that fails leaves the others alone, and can be resumed', async () => {
  const of = open();
  of.world.node('rabbit@mq2').mishaps.add('join-fails');
  expect(await of.use('run')).toMatchObject({ code: 75 });
  expect(endedOf(of)).toContain('"rabbit@mq2":"half-way","rabbit@mq3":"to-do"');
  expect(joins(of)).toEqual([]);
  expect(await of.use('resume')).toMatchObject({ code: 0 });
  expectFormed(of);
});

describe('the cluster setup', () => {
  const directory = mkdtempSync(join(tmpdir(), 'rabbitctl-gifts-'));
  afterAll(() => rmSync(directory, { recursive: true, force: true }));
  const file = (name: string, text: string) => {
    writeFileSync(join(directory, name), text);
    return join(directory, name);
  };
  const gifts = (): Partial<RunOptions> => ({
    ...{ clusterName: 'prod', admin: 'boss', adminPasswordFile: file('password', 'of the boss\n'), guest: 'delete' },
    definitions: file('definitions.json', '{"vhosts":[{"name":"shop"}]}'),
  });
  function expectGiven(of: Scene): void {
    expectFormed(of);
    expect(of.world.clusterName).toBe('prod');
    expect([...of.world.users]).toEqual([['boss', { password: 'of the boss', tags: 'administrator' }]]);
    expect([...of.world.vhosts]).toEqual(['shop']);
    expect(JSON.stringify([of.world.story, of.told])).not.toContain('of the boss');
  }

  it.each([
    [{}, 0],
    [{ import: 60 }, 75],
  ])('gives a slow import the limit of its state: %o', async (timeouts, code) => {
    const of = open({ ...gifts(), timeouts });
    of.world.importMs = 120_000;
    expect(await of.use('run')).toMatchObject({ code });
  });

  it('is applied only once', async () => {
    const of = open(gifts());
    expect(await of.use('run')).toMatchObject({ code: 0, error: undefined });
    expectGiven(of);
    const before = of.world.story.length;
    expect(await of.use('run')).toMatchObject({ code: 0 });
    expect(endedOf(of)).toContain('"outcome":"nothing-to-do"');
    expect(of.world.story.slice(before).join()).not.toContain('user boss');
  });

  it('is applied to an existing cluster, with a password prompt', async () => {
    const of = open({ admin: 'boss' });
    of.world.strangers.clear();
    expect(await of.use('run')).toMatchObject({ code: 0 });
    expect(of.world.users.get('boss')).toEqual({ password: 'a secret', tags: 'administrator' });
  });

  it('an existing user keeps its password', async () => {
    const of = open(gifts());
    of.world.users.set('boss', { password: 'old', tags: 'monitoring' });
    expect(await of.use('run')).toMatchObject({ code: 0 });
    expect(of.world.users.get('boss')).toEqual({ password: 'old', tags: 'monitoring,administrator' });
  });

  it('guest gets another password, once', async () => {
    const of = open({ guest: 'change-password', guestPasswordFile: file('guest', 'another\n') });
    expect(await of.use('run')).toMatchObject({ code: 0 });
    expect(of.world.users.get('guest')?.password).toBe('another');
    await of.use('run');
    expect(endedOf(of)).toContain('"outcome":"nothing-to-do"');
  });

  it('changes only the lock if the password file is missing', async () => {
    const of = open({ ...gifts(), adminPasswordFile: join(directory, 'nowhere') });
    expect(await of.use('run')).toMatchObject({ code: 75 });
    expect(endedOf(of)).toContain('cannot be read: no such file');
    expect(of.world.strangers.size).toBe(2);
  });

  it.each(['name', 'import', 'admin', 'verify', 'release', 'guest'] as const)(
    'a run that dies in %s can be resumed',
    async (state) => {
      const of = open(gifts());
      expect(await of.use('run', { killedIn: state })).toMatchObject({ killed: true });
      expect(await of.use('resume')).toMatchObject({ code: 0 });
      expectGiven(of);
    },
  );
});
