import { expect, it, onTestFinished, vi } from 'vitest';
import { openScene } from './simulation/scene.ts';

vi.mock('node:fs/promises', () => import('./simulation/files-at-once.ts'));
vi.mock('../../src/runs/reach/open-members.ts', async () => ({
  openMembers: (await import('./simulation/simulated-cluster.ts')).openSimulatedMembers,
}));
vi.mock('../../src/cluster/stored-runs/lock-record.ts', async (original) => ({
  ...(await original<typeof import('../../src/cluster/stored-runs/lock-record.ts')>()),
  thisOwner: (await import('./simulation/owner.ts')).thisSimulatedOwner,
}));

const all = 'rabbit@mq1,rabbit@mq2,rabbit@mq3';

/** Restarts a node that has a replica of a group that rabbitctl does not know. */
async function restart(members: string, missing: string, overrides: 'unavailable-queues'[] = []) {
  const scene = openScene({ options: { kind: 'restart', nodes: ['rabbit@mq3'], overrides } });
  onTestFinished(() => scene.end());
  scene.world.node('rabbit@mq3').raftGroups = `group new ${members} ${missing}\n`;
  const { code } = await scene.use('run');
  const states = scene.events.flatMap((one) => (one.event === 'state' ? [one.state] : []));
  return { code, isDrained: states.includes('drain'), said: JSON.stringify(scene.events) };
}

it('restarts a node that the group can do without', async () => {
  const { code, said } = await restart(all, '');
  expect([code, said.includes('Raft group new')]).toEqual([0, false]);
});

it('pauses before the drain if the group would lose its majority', async () => {
  const { code, isDrained, said } = await restart(all, 'rabbit@mq1');
  expect([code, isDrained]).toEqual([75, false]);
  expect(said).toContain('the Raft group new would lose its majority, because it lacks rabbit@mq1');
});

it.each<[string, Parameters<typeof restart>]>([
  ['with --allow-unavailable-queues', [all, 'rabbit@mq1', ['unavailable-queues']]],
  ['if waiting cannot help', ['rabbit@mq2,rabbit@mq3', '']],
])('only warns %s', async (_, given) => {
  const { code, said } = await restart(...given);
  expect([code, said]).toEqual([0, expect.stringContaining('the Raft group new has no majority while')]);
});
