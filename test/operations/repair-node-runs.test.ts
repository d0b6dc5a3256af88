import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { runsTier } from '../runner/tiers.ts';
import { broken, openIncident, type SimulatedCause } from './simulation/incidents.ts';
import { killedAtAnyStep } from './simulation/killed-at-any-step.ts';
import { startBroker } from './simulation/machine.ts';
import { endedOf, type Scene, statesOf } from './simulation/scene.ts';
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

function open(cause: SimulatedCause, khepri = false): Scene {
  const scene = openIncident(cause, khepri);
  onTestFinished(scene.end);
  return scene;
}

function expectRepaired({ world }: Scene, cause: SimulatedCause): void {
  expect(world.members.filter((node) => serves(node) && !node.apart && !node.isEmpty)).toHaveLength(3);
  expect(world.queues.map(({ members }) => members.length)).toEqual([3, 3]);
  expect(world.node(broken).dataAside).toHaveLength(cause === 'stopped' ? 0 : 1);
  expect(world.story.filter((line) => line.includes(' starts with '))).toHaveLength(1);
  expect(world.violations).toEqual([]);
}

describe.each([
  ['stopped', 'Mnesia', /^start await-rejoin release/],
  ['partitioned', 'Mnesia', /stop prove-down set-aside start await-rejoin await-sync/],
  ['forgotten', 'Mnesia', /prove-down set-aside start reset join .*grow/],
  ['empty', 'Mnesia', /prove-down shrink forget set-aside start reset join .*grow/],
  ['empty', 'Khepri', /prove-down shrink forget set-aside start reset join .*grow/],
] as const)('a node that is %s, with %s', (cause, store, states) => {
  it('is repaired', async () => {
    const scene = open(cause, store === 'Khepri');
    const { code, printed } = await scene.use('run');
    expect(code, printed + endedOf(scene)).toBe(0);
    expect(statesOf(scene).join(' ')).toMatch(states);
    expectRepaired(scene, cause);
  });

  it('is repaired after a kill at any step', { timeout: 600_000 }, () =>
    killedAtAnyStep(
      () => open(cause, store === 'Khepri'),
      runsTier('all') ? 1 : 29,
      (scene) => expectRepaired(scene, cause),
    ),
  );
});

it.each(['partitioned', 'empty'] as const)('resumes while the %s node is still stopping', async (cause) => {
  const scene = open(cause);
  await scene.use('run', { interruptedOn: 'stopping RabbitMQ on' });
  expect(scene.world.node(broken).service).toBe('deactivating');
  expect((await scene.use('resume')).code, endedOf(scene)).toBe(0);
  expectRepaired(scene, cause);
});

it('does not stop a node again that a person has brought back during the pause', async () => {
  const scene = open('partitioned');
  const node = scene.world.node(broken);
  await scene.use('run', { killedIn: 'set-aside' });
  node.apart = false;
  startBroker(scene.world, node, undefined);
  await scene.sleep(400);
  expect((await scene.use('resume')).code).toBe(75);
  expect(endedOf(scene)).toContain('the diagnosis has changed');
  expect([serves(node), node.dataAside]).toEqual([true, []]);
});

it('says before an abort where the data is, and that only resume ends a rejoin', async () => {
  const scene = open('empty');
  await scene.use('run', { killedIn: 'start' });
  const questions: string[] = [];
  expect((await scene.use('abort', { answers: (question) => questions.push(question) > 0 })).code).toBe(76);
  expect(questions.join()).toMatch(/old data stays in \S+rabbitctl-repair-.*resume it instead/s);
  expect(endedOf(scene)).toContain(`not in service: ${broken}`);
});
