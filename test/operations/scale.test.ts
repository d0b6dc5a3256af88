import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { answerOf } from './simulation/answers.ts';
import { runOwnTool } from './simulation/own-tools.ts';
import { openScene } from './simulation/scene.ts';
import type { AnyOptions } from './specs.ts';

vi.mock('./simulation/answers.ts', { spy: true });
vi.mock('./simulation/own-tools.ts', { spy: true });
vi.mock('node:fs/promises', () => import('./simulation/files-at-once.ts'));
vi.mock('../../src/runs/reach/open-members.ts', async () => {
  const cluster = await import('./simulation/simulated-cluster.ts');
  return { openMembers: cluster.openSimulatedMembers, openOutsiders: cluster.openSimulatedOutsiders };
});
vi.mock('../../src/cluster/stored-runs/lock-record.ts', async (original) => ({
  ...(await original<typeof import('../../src/cluster/stored-runs/lock-record.ts')>()),
  thisOwner: (await import('./simulation/owner.ts')).thisSimulatedOwner,
}));

const [first, second, third, fourth] = ['rabbit@mq1', 'rabbit@mq2', 'rabbit@mq3', 'rabbit@mq4'];

const runs = {
  restart: { kind: 'restart', nodes: [third] },
  add: { kind: 'add-node', nodes: [fourth], withReplicas: true },
  remove: { kind: 'remove-node', nodes: [third] },
  replace: { kind: 'replace-node', nodes: [third, fourth] },
} satisfies Record<string, Partial<AnyOptions>>;

/** Runs an operation on `count` quorum queues and as many streams, all led by the third node. */
async function run(version: string, count: number, options: Partial<AnyOptions>) {
  const scene = openScene({ size: 4, shape: { old: version, new: version, khepri: false }, options });
  onTestFinished(scene.end);
  const { world } = scene;
  if (options.nodes?.includes(fourth)) world.nonMembers.add(fourth);
  world.queues.length = 0;
  for (const type of ['quorum', 'stream'] as const)
    for (let index = 0; index < count; index++)
      world.queues.push({ name: `${type}-${index}`, type, members: [first, second, third], leader: third });
  vi.clearAllMocks();
  const { code, printed } = await scene.use('run');
  expect([code, world.violations], printed + world.story.slice(-5).join('\n')).toEqual([0, []]);
  const paths = vi.mocked(answerOf).mock.calls.map(([, , , path]) => path);
  return {
    events: scene.events,
    lists: paths.filter((path) => path === 'queues').length,
    requests: paths.filter((path) => !path.includes('/replicas/')).length,
    tools: vi.mocked(runOwnTool).mock.calls.length,
  };
}

describe.each(['3.10.8-1', '4.0.5-1'])('on %s', (version) => {
  it.each(Object.entries(runs))('%s costs about the same for ten times the queues', async (_, options) => {
    const [small, large] = [await run(version, 4, options), await run(version, 40, options)];
    expect(Math.min(small.lists, small.requests, small.tools)).toBeGreaterThan(0);
    expect(large.lists).toBeLessThanOrEqual(small.lists + 3);
    expect(large.requests).toBeLessThanOrEqual(small.requests + 30);
    // One start for each ten seconds of work.
    expect(large.tools).toBeLessThanOrEqual(small.tools + 8);
  });
});

it.each([
  ['grow', runs.add, 'adding replicas: 140 of 200'],
  ['shrink', runs.remove, 'removing replicas: 140 of 200'],
  ['move-leaders', runs.restart, 'moving stream leaders: 40 of 100'],
])('%s outlasts its limit while it makes progress, and shows it', async (state, options, reason) => {
  const { events } = await run('4.0.5-1', 100, { ...options, timeouts: { [state]: 5 } });
  expect(events).toContainEqual(expect.objectContaining({ event: 'waiting', state, reason }));
  expect(events.some((event) => event.event === 'state-done' && event.state === state && event.seconds >= 50)).toBe(
    true,
  );
});
