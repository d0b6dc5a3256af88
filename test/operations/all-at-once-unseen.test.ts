import { expect, it, onTestFinished, vi } from 'vitest';
import type { Member } from '../../src/cluster/stored-runs/member.ts';
import { endedOf, openScene, patch } from './simulation/scene.ts';

const seen = vi.hoisted(() => ({ isLastBroker: (_name: string): boolean => false }));

vi.mock('node:fs/promises', () => import('./simulation/files-at-once.ts'));
vi.mock('../../src/runs/reach/open-members.ts', async () => {
  const cluster = await import('./simulation/simulated-cluster.ts');
  const unverified = { service: 'inactive', unverified: true, processes: 0, registered: false };
  const hidingLast = ({ service, ...member }: Member) => ({
    ...member,
    service: { ...service, probe: async () => (seen.isLastBroker(member.name) ? unverified : service.probe()) },
  });
  return {
    openMembers: cluster.openSimulatedMembers,
    openOutsiders: async (...given: Parameters<typeof cluster.openSimulatedOutsiders>) =>
      (await cluster.openSimulatedOutsiders(...given)).map(hidingLast),
  };
});
vi.mock('../../src/cluster/stored-runs/lock-record.ts', async (original) => ({
  ...(await original<typeof import('../../src/cluster/stored-runs/lock-record.ts')>()),
  thisOwner: (await import('./simulation/owner.ts')).thisSimulatedOwner,
}));

it('stops the last broker although nothing reports on it once its peers are down', async () => {
  const scene = openScene({ shape: patch, size: 3, options: { kind: 'upgrade-all-at-once' } });
  onTestFinished(() => scene.end());
  const { nodes, violations } = scene.world;
  seen.isLastBroker = (name) =>
    nodes.every((node) => (node.name === name ? node.broker?.package === patch.old : node.broker === undefined));
  expect(await scene.use('run'), endedOf(scene)).toMatchObject({ code: 0 });
  expect([violations, nodes.map(({ broker }) => broker?.package)]).toEqual([[], [patch.new, patch.new, patch.new]]);
});
