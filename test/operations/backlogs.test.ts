import { afterEach, expect, test, vi } from 'vitest';
import { systemClock } from '../../src/async/clock.ts';
import type { RunOptions } from '../../src/cluster/stored-runs/run-options.ts';
import { exposedLine } from '../queues/exposed-line.ts';
import { endedOf, openScene, type Scene } from './simulation/scene.ts';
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
// A plan has no simulated clock.
vi.spyOn(systemClock, 'sleep').mockResolvedValue();

let scene: Scene;
afterEach(() => {
  expect(scene.world.violations).toEqual([]);
  scene.end();
});

function open(options: Partial<RunOptions>): void {
  scene = openScene({ options: { overrides: [], ...options } });
  const members = ['rabbit@mq1', 'rabbit@mq2', 'rabbit@mq3'];
  scene.world.queues.splice(0, Infinity, { name: 'jobs', type: 'classic', members, leader: 'rabbit@mq1' });
}

/** The last consumer of an auto-delete queue is connected to mq2, which even a drain disconnects. */
function fill(stopsAll = false): void {
  const facts = { isLocal: stopsAll, isAutoDelete: true, consumers: 1 };
  scene.world.node('rabbit@mq2').exposed = exposedLine('jobs', facts);
}

const isUntouched = () => serves(scene.world.node('rabbit@mq2')) && !scene.world.node('rabbit@mq2').drained;

const operations: readonly Partial<RunOptions>[] = [
  { kind: 'restart-node', nodes: ['mq2'] },
  { kind: 'drain-node', nodes: ['mq2'] },
  { kind: 'remove-node', nodes: ['rabbit@mq2'] },
  { kind: 'restart' },
  { kind: 'upgrade' },
  { kind: 'stop-cluster' },
  { kind: 'upgrade-all-at-once' },
];
const stopsAll = ({ kind }: Partial<RunOptions>) => kind === 'stop-cluster' || kind === 'upgrade-all-at-once';

test.each(operations)('$kind is blocked by a backlog until its own override', async (options) => {
  open(options);
  fill(stopsAll(options));
  expect(await scene.useWith('run', { overrides: ['dead-letter-loss'] })).toMatchObject({ code: 69 });
  expect(scene.events).toContainEqual(expect.objectContaining({ check: 'backlog', level: 'blocker', names: ['jobs'] }));
  expect(await scene.useWith('run', { overrides: ['message-loss'] })).toMatchObject({ code: 0 });
});

test.each(operations)('$kind pauses for a backlog that arose after the plan', async (options) => {
  open(options);
  expect(await scene.use('run', { meanwhile: { gate: () => fill(stopsAll(options)) } })).toMatchObject({ code: 75 });
  expect(endedOf(scene)).toMatch(/would delete waiting messages: jobs \(50 messages.*resume --accept/);
  expect(isUntouched()).toBe(true);
  expect(await scene.use('resume')).toMatchObject({ code: 75 });
  expect(await scene.use('resume', { changed: { timeouts: {}, overrides: [], accepts: true } })).toMatchObject({
    code: 0,
  });
});

test('a node that was drained long ago is counted before its stop', async () => {
  open({ kind: 'restart-node', nodes: ['mq2'] });
  await scene.use('run', { killedIn: 'verify-drain' });
  scene.world.node('rabbit@mq2').exposed = exposedLine('jobs');
  expect(await scene.use('resume')).toMatchObject({ code: 75 });
  expect(isUntouched()).toBe(true);
});
