import { expect, it, onTestFinished, vi } from 'vitest';
import { runOwnTool } from './simulation/own-tools.ts';
import { openScene, type Scene } from './simulation/scene.ts';

vi.mock('node:fs/promises', () => import('./simulation/files-at-once.ts'));
vi.mock('./simulation/own-tools.ts', { spy: true });
vi.mock('../../src/runs/reach/open-members.ts', async () => ({
  openMembers: (await import('./simulation/simulated-cluster.ts')).openSimulatedMembers,
}));
vi.mock('../../src/cluster/stored-runs/lock-record.ts', async (original) => ({
  ...(await original<typeof import('../../src/cluster/stored-runs/lock-record.ts')>()),
  thisOwner: (await import('./simulation/owner.ts')).thisSimulatedOwner,
}));

const simulated = await vi.importActual<typeof import('./simulation/own-tools.ts')>('./simulation/own-tools.ts');

type Answer = ReturnType<typeof runOwnTool>;

/**
 * Restarts one node. With `measure`, the question after the boot learns nothing about the replicas, and `measure` may replace
 * the answers of the later measurement. Returns what `await-catchup` did.
 */
async function restart(measure?: (scene: Scene) => Answer | undefined, overrides: 'unavailable-queues'[] = []) {
  const scene = openScene({ options: { kind: 'restart', nodes: ['rabbit@mq3'], overrides } });
  onTestFinished(() => scene.end());
  const tools: string[] = [];
  vi.mocked(runOwnTool).mockImplementation((world, node, tool, words, input) => {
    const state = scene.events.findLast(({ event }) => event === 'state');
    if (state?.event === 'state' && state.state === 'await-catchup') tools.push(tool);
    if (!measure) node.caughtUpAt = 0;
    if (measure && words.some((word) => word.includes('plugins_file')))
      return simulated.runOwnTool(world, node, tool, ['eval', 'plugins_file']);
    const replaced = words.some((word) => word.includes('replicas_compared')) ? measure?.(scene) : undefined;
    return replaced ?? simulated.runOwnTool(world, node, tool, words, input);
  });
  expect(await scene.use('run')).toMatchObject({ code: 0 });
  const reasons = scene.events.flatMap((one) =>
    one.event === 'waiting' && one.state === 'await-catchup' ? [one.reason] : [],
  );
  const done = scene.events.find((one) => one.event === 'state-done' && one.state === 'await-catchup');
  return { tools, reasons, seconds: done?.event === 'state-done' ? done.seconds : Number.NaN };
}

it('asks nothing more if the replicas had caught up after the boot', async () => {
  expect((await restart()).tools).toEqual([]);
});

it('starts one node tool if they have caught up since', async () => {
  expect((await restart(() => undefined)).tools).toEqual(['rabbitmqctl']);
});

it('waits for an alarm that begins during the measurement', async () => {
  const { reasons, seconds } = await restart(({ world }) => {
    world.alarms.add('memory rabbit@mq3');
    world.timeline.after(60_000, () => world.alarms.clear());
    return undefined;
  });
  expect(reasons.at(-1)).toContain('memory');
  expect(seconds).toBeGreaterThan(60);
});

it.each([
  ['does not prove its end', { stdout: 'compared 0\nreplicas_compared\n' }],
  ['fails and is waived', { code: 1 }],
])('waits for the initial sync if the measurement %s', async (_, answer) => {
  const { reasons, seconds } = await restart(
    ({ world }) => {
      world.node('rabbit@mq3').caughtUpAt = world.timeline.now() + 300_000;
      return answer;
    },
    ['unavailable-queues'],
  );
  expect(reasons).toContain('new replicas are still synchronising');
  expect(seconds).toBeGreaterThan(300);
});
