import { afterEach, expect, it, vi } from 'vitest';
import { fillMirrors } from './simulation/queues.ts';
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
afterEach(() => {
  expect(current?.world.violations).toEqual([]);
  expect(current?.world.story.filter((line) => line.includes('is down with'))).toEqual([]);
  current?.end();
});

/** Three nodes, and a queue with a backlog and `ha-sync-mode: manual`. */
function open(syncMirrors: boolean): Scene {
  const shape = { old: '3.12.13-1', new: '3.12.14-1', khepri: false };
  current = openScene({ shape, options: syncMirrors ? { syncMirrors } : {} });
  current.world.queues.length = 0;
  current.world.queues.push({
    ...{ name: 'orders', type: 'classic', leader: 'rabbit@mq3', members: ['rabbit@mq3'] },
    synchronised: ['rabbit@mq1', 'rabbit@mq2'],
  });
  return current;
}

const eventLines = ({ world }: Scene, event: string): readonly string[] =>
  world.events.flatMap((one) => (one.event === event ? [JSON.stringify(one)] : []));

it('on request, synchronises only the queues that would be left without a mirror', async () => {
  const scene = open(true);
  expect(await scene.use('run')).toMatchObject({ code: 0 });
  expect(scene.world.story.filter((line) => line.includes('are being filled'))).toHaveLength(1);
  expect(eventLines(scene, 'waiting').join()).toContain(
    'mirrors of orders are synchronising: clients cannot use it meanwhile',
  );
  // The mirror on the last restarted node stays empty: another mirror is in sync, so the run does not block the queue.
  expect(eventLines(scene, 'verdict').join()).toContain('some mirrors of orders are no longer synchronised');
});

it('by default, explains how to synchronise and continues once that is done', async () => {
  const scene = open(false);
  const [queue] = scene.world.queues;
  const byHand = () => {
    if (queue?.synchronised?.length === 0) scene.world.timeline.after(300_000, () => fillMirrors(scene.world, queue));
    else scene.world.timeline.after(10_000, byHand);
  };
  byHand();
  expect(await scene.use('run')).toMatchObject({ code: 0 });
  expect(eventLines(scene, 'waiting').join()).toContain('rabbitctl sync_queue');
});

it('pauses with that advice if the queue is never synchronised', async () => {
  const scene = open(false);
  expect(await scene.use('run')).toMatchObject({ code: 75 });
  expect(endedOf(scene)).toContain('"reason":"await-catchup"');
  expect(endedOf(scene)).toContain('rabbitctl sync_queue');
});
