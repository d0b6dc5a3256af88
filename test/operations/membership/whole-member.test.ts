import { expect, it, vi } from 'vitest';
import { expectJoined, fourth, open } from '../add-node-scene.ts';
import { expectReplaced, mq4, open as openReplacement } from '../replace-node-scene.ts';
import { endedOf, type Scene } from '../simulation/scene.ts';
import type { SimulatedQueue } from '../simulation/world.ts';

vi.mock('node:fs/promises', () => import('../simulation/files-at-once.ts'));
vi.mock('../../../src/runs/reach/open-members.ts', async () => {
  const cluster = await import('../simulation/simulated-cluster.ts');
  return { openMembers: cluster.openSimulatedMembers, openOutsiders: cluster.openSimulatedOutsiders };
});
vi.mock('../../../src/cluster/stored-runs/lock-record.ts', async (original) => ({
  ...(await original<typeof import('../../../src/cluster/stored-runs/lock-record.ts')>()),
  thisOwner: (await import('../simulation/owner.ts')).thisSimulatedOwner,
}));

const firstQueue = ({ world }: Scene) => world.queues[0] as SimulatedQueue;

const operations = [
  ['add-node', () => open({ withReplicas: true })],
  ['replace-node', () => openReplacement()],
] as const;

const faults: Readonly<Record<string, (queue: SimulatedQueue) => void>> = {
  'only the record lists': (queue) =>
    Object.assign(queue, { members: [...new Set([...queue.members, mq4])], onlyRecorded: mq4 }),
  'has gone': (queue) => Object.assign(queue, { members: queue.members.filter((name) => name !== mq4) }),
};

for (const [kind, openRun] of operations)
  for (const [fault, strike] of Object.entries(faults))
    it.each(['grow', 'await-sync'] as const)(`${kind} adds a replica that ${fault} in %s`, async (state) => {
      const scene = openRun();
      const queue = firstQueue(scene);
      const once = vi.fn().mockImplementationOnce(() => strike(queue));
      expect((await scene.use('run', { meanwhile: { [state]: once } })).code, endedOf(scene)).toBe(0);
      expect(once).toHaveBeenCalled();
      expect(queue.members).toContain(mq4);
      expect(queue.onlyRecorded).toBeUndefined();
      (kind === 'add-node' ? expectJoined : expectReplaced)(scene);
    });

it('pauses while no leader confirms the replica', async () => {
  const scene = open({ withReplicas: true });
  const queue = firstQueue(scene);
  await scene.use('run', { meanwhile: { 'await-sync': () => vi.spyOn(queue, 'leader', 'get').mockReturnValue('') } });
  expect(scene.events.at(-1)).toMatchObject({
    outcome: 'paused',
    message: expect.stringContaining(`no leader of q confirms the replica on ${mq4}`),
    hint: expect.stringContaining('quorum_status q'),
  });
});

it('deletes an old stream coordinator, but not while that of the cluster may list the node', async () => {
  const scene = open({}, '4.2.3-1');
  scene.world.flags.push({ name: 'khepri_db', state: 'enabled', stability: 'stable' });
  const { mishaps } = fourth(scene);
  mishaps.add('old-coordinator');
  for (const member of scene.world.members) member.mishaps.add('coordinator-fails');
  await scene.use('run');
  expect(scene.events.at(-1)).toMatchObject({ outcome: 'paused', reason: 'reset' });
  expect(mishaps).toContain('old-coordinator');

  for (const member of scene.world.members) member.mishaps.clear();
  expect((await scene.use('resume')).code, endedOf(scene)).toBe(0);
  expect(mishaps).not.toContain('old-coordinator');
  expectJoined(scene);
});
