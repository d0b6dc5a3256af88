import { afterEach, expect, it, vi } from 'vitest';
import type { StateName } from '../../src/cluster/stored-runs/state-name.ts';
import { crash } from './simulation/machine.ts';
import { endedOf, openScene, type Scene } from './simulation/scene.ts';

vi.mock('node:fs/promises', () => import('./simulation/files-at-once.ts'));
vi.mock('../../src/runs/reach/open-members.ts', async () => ({
  openMembers: (await import('./simulation/simulated-cluster.ts')).openSimulatedMembers,
}));
vi.mock('../../src/cluster/stored-runs/lock-record.ts', async (original) => ({
  ...(await original<typeof import('../../src/cluster/stored-runs/lock-record.ts')>()),
  thisOwner: (await import('./simulation/owner.ts')).thisSimulatedOwner,
}));

let current: Scene | undefined;
const open = (): Scene => {
  current = openScene({ options: { kind: 'restart-node', nodes: ['mq2'], overrides: [] } });
  return current;
};
afterEach(() => {
  expect(current?.world.violations).toEqual([]);
  current?.end();
});

const restarted = ({ world }: Scene) =>
  world.nodes.filter(({ broker }) => broker?.run !== undefined).map(({ name }) => name);

it('restarts that node, and no other', async () => {
  const scene = open();
  expect(await scene.use('run')).toMatchObject({ code: 0 });
  expect(restarted(scene)).toEqual(['rabbit@mq2']);
  expect(scene.world.nodes.map(({ drained }) => drained)).toEqual([false, false, false]);
  expect(endedOf(scene)).toContain('rabbit@mq2 was restarted, and its replicas have caught up');
  expect(scene.world.parameters.size).toBe(0);
});

const states: readonly StateName[] = ['drain', 'stop', 'prove-down', 'start', 'await-catchup', 'verify'];
it.each(states)('a run that dies in %s can be resumed, and restarts nothing twice', async (state) => {
  const scene = open();
  expect(await scene.use('run', { killedIn: state })).toMatchObject({ killed: true });
  expect(await scene.use('resume')).toMatchObject({ code: 0 });
  expect(restarted(scene)).toEqual(['rabbit@mq2']);
});

it('another operation refuses to resume the run and names the right command', async () => {
  const scene = open();
  await scene.use('run', { killedIn: 'await-boot' });
  const other = { kind: 'drain-node', nodes: ['mq3'] } as const;
  const { error } = await scene.useWith('run', other);
  expect(error?.message).toContain('restart-node');
  expect(error?.hint).toContain('rabbitctl restart-node --take-over resume');
});

it('waits for another node that is down, and says how to start it', async () => {
  const scene = open();
  const gate = () => crash(scene.world, scene.world.node('rabbit@mq1'), false);
  expect(await scene.use('run', { meanwhile: { gate } })).toMatchObject({ code: 75 });
  expect(endedOf(scene)).toContain('rabbit@mq1 is down. First start it: rabbitctl start-node rabbit@mq1');
});
