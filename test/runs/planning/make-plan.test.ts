import { afterEach, expect, it } from 'vitest';
import type { RunOptions } from '../../../src/cluster/stored-runs/run-options.ts';
import { UsageError } from '../../../src/errors.ts';
import { restartChecks } from '../../../src/operations/rolling-restart/checks.ts';
import { rollingUpgradeChecks } from '../../../src/operations/rolling-upgrade/checks.ts';
import { makePlan } from '../../../src/runs/planning/preflight.ts';
import { Life } from '../../operations/simulation/life.ts';
import { random } from '../../operations/simulation/random.ts';
import { openScene, type Scene } from '../../operations/simulation/scene.ts';
import { openSimulatedMembers, simulatedCluster } from '../../operations/simulation/simulated-cluster.ts';

const options: RunOptions = {
  ...{ kind: 'upgrade', target: '4.0.9', soak: 0, parallelStage: 5, timeouts: {}, packages: 'apt', hold: false },
  ...{ coldBackup: false, overrides: [], featureFlags: 'leave', khepri: false },
};

let current: Scene;
afterEach(() => current.end());

/** Five nodes, the first two of which lead queues. */
function five(): Scene {
  current = openScene({ size: 5 });
  const { queues } = current.world;
  queues.length = 0;
  const members = current.world.nodes.map(({ name }) => name);
  for (const leader of ['rabbit@mq1', 'rabbit@mq1', 'rabbit@mq2']) {
    queues.push({ name: `q${queues.length}`, type: 'quorum', members, leader });
  }
  return current;
}

function plan(scene: Scene, more: Partial<RunOptions> = {}) {
  const { timeline } = scene.world;
  const cluster = simulatedCluster(
    scene.world,
    new Life(timeline, random(1), { user: 'ops', host: 'one', pid: 1 }, {}),
  );
  const made = openSimulatedMembers(cluster).then((members) =>
    makePlan(cluster, members, { ...options, ...more }, { checks: rollingUpgradeChecks }),
  );
  return timeline.until(made);
}

it('orders finished nodes first, then half-upgraded nodes, and the nodes with the most leaders last', async () => {
  const scene = five();
  const fresh = { version: '4.0.9-1' };
  const done = scene.world.node('rabbit@mq5');
  Object.assign(done.disk, fresh);
  if (done.broker !== undefined) done.broker = { ...done.broker, package: '4.0.9-1' };
  // Installed long after its broker was started.
  Object.assign(scene.world.node('rabbit@mq4').disk, fresh, { installedAt: scene.world.timeline.now() / 1000 });
  const { plan: made, verdicts } = await plan(scene);
  expect(verdicts.filter(({ level }) => level === 'blocker')).toEqual([]);
  expect(made.nodes.map(({ name, standing, leaders }) => `${name} ${standing} ${leaders}`)).toEqual([
    'rabbit@mq5 done 0',
    'rabbit@mq4 half-way 0',
    'rabbit@mq3 to-do 0',
    'rabbit@mq2 to-do 1',
    'rabbit@mq1 to-do 2',
  ]);
});

it('records the current, target and rollback packages of each node', async () => {
  const scene = five();
  scene.world.node('rabbit@mq3').disk.held = true;
  const { nodes, members } = (await plan(scene)).plan;
  expect(members).toHaveLength(5);
  expect(nodes[0]).toEqual({
    ...{ name: 'rabbit@mq3', standing: 'to-do', from: '4.0.5', installed: '4.0.5-1', candidate: '4.0.9-1' },
    changes: [{ name: 'rabbitmq-server', from: '4.0.5-1', to: '4.0.9-1' }],
    had: { plugins: ['rabbitmq_management'], listeners: ['amqp:5672', 'http:15672'] },
    ...{
      leaders: 0,
      instance: 'rabbit@mq3:first',
      packages: [{ name: 'rabbitmq-server', version: '4.0.5-1' }],
      held: true,
    },
  });
});

it('plans only the named nodes, but records all members', async () => {
  const { plan: made } = await plan(five(), { nodes: ['rabbit@mq2'] });
  expect(made.nodes.map(({ name }) => name)).toEqual(['rabbit@mq2']);
  expect(made.members).toHaveLength(5);
  const { plan: short } = await plan(five(), { nodes: ['mq2'] });
  expect(short.options.nodes).toEqual(['rabbit@mq2']);
});

it('rejects an unknown node and suggests the closest name', async () => {
  const refused = plan(five(), { nodes: ['rabit@mq2'] });
  await expect(refused).rejects.toBeInstanceOf(UsageError);
  await expect(refused).rejects.toMatchObject({ hint: 'Did you mean rabbit@mq2?' });
});

it('in a restart every node has its turn', async () => {
  const { target: _, ...restart } = options;
  const scene = five();
  const { timeline } = scene.world;
  const cluster = simulatedCluster(
    scene.world,
    new Life(timeline, random(1), { user: 'ops', host: 'one', pid: 1 }, {}),
  );
  const members = await timeline.until(openSimulatedMembers(cluster));
  const { plan: made } = await timeline.until(
    makePlan(cluster, members, { ...restart, kind: 'restart' }, { checks: restartChecks }),
  );
  expect(made.nodes.map(({ standing }) => standing)).toEqual(Array(5).fill('to-do'));
  expect(made.nodes[0]).not.toHaveProperty('candidate');
});
