import { expect, it } from 'vitest';
import { TagNeeded } from '../../src/api/errors.ts';
import { thisOwner } from '../../src/cluster/stored-runs/lock-record.ts';
import { lockOfNewMove, lockOfOpenMove } from '../../src/operations/move-messages/lock.ts';
import { readProgress } from '../../src/operations/move-messages/move-run.ts';
import { type LockedRun, readBlockingLock } from '../../src/runs/lock/lock-kind.ts';
import { MoveScene } from './move-scene.ts';

const progressPath = 'global-parameters/rabbitctl_move';

/** The run r1 has the lock, and has moved 1000 messages from `dead`. */
async function working() {
  const scene = new MoveScene();
  const { cluster } = scene;
  const { plan } = await scene.plan();
  const take = async (run: string) => {
    const record = { run, kind: 'move-messages', members: ['rabbit@mq1'], owner: thisOwner() };
    const clock = { now: () => 0, sleep: async () => {}, every: () => () => {} };
    const lock = lockOfOpenMove().open({
      cluster,
      plan,
      record,
      clock,
      members: [{ name: 'rabbit@mq1' }],
    } as unknown as LockedRun);
    await lock.take(plan);
    return lock;
  };
  const lock = await take('r1');
  scene.stored.set(progressPath, { value: { run: 'r1', progress: '{"moved":1000}' } });
  const blocking = (source: string) => readBlockingLock(cluster, lockOfNewMove('run', { vhost: 'shop', source }));
  return { scene, cluster, lock, take, blocking };
}

it('a paused move keeps out only its own source, and waits for a move that works', async () => {
  const { cluster, lock, take, blocking } = await working();
  expect(await blocking('other')).toMatchObject({ run: 'r1' });
  await lock.pause();
  expect(await blocking('other')).toBeUndefined();
  await expect(blocking('dead')).rejects.toMatchObject({ hint: expect.stringContaining('abort r1') });
  const second = await take('r2');
  await expect(take('r1')).rejects.toThrow('r2 has locked');
  await second.pause();
  expect((await lockOfOpenMove().read(cluster)).held?.run).toBe('r2');
  expect((await lockOfOpenMove({ action: 'resume', run: 'r1' }).read(cluster)).held?.run).toBe('r1');
  await expect(lockOfOpenMove({ run: 'r3' }).read(cluster)).rejects.toThrow('no open move');
  await expect(lockOfOpenMove({ action: 'abort', vhost: 'other' }).read(cluster)).rejects.toThrow('no open move');
  await expect(lockOfOpenMove({ action: 'resume' }).read(cluster)).rejects.toMatchObject({
    hint: expect.stringMatching(/resume r1\n.*resume r2/),
  });
});

it('keeps the run and its progress, whichever request of a pause or a resume is the last', async () => {
  for (let fatal = 1, requests = 1; requests >= fatal - 1; fatal++) {
    const { scene, cluster, lock, take } = await working();
    requests = 0;
    scene.beforeRequest = () => {
      if (++requests >= fatal) throw new Error('killed');
    };
    await lock
      .pause()
      .then(() => take('r1'))
      .catch((error) => expect(error.message).toBe('killed'));
    scene.beforeRequest = () => {};
    expect((await lockOfOpenMove().read(cluster)).held?.run).toBe('r1');
    const resumed = await take('r1');
    expect(await readProgress(cluster.api, 'r1')).toEqual({ moved: 1000 });
    await resumed.release();
    expect([...scene.stored.keys()]).toEqual([]);
  }
});

it('a user who may not list the nodes sees the lock too', async () => {
  const { scene, blocking } = await working();
  scene.answers.vhosts = [{ name: 'shop', cluster_state: { 'rabbit@mq1': 'running' } }];
  scene.beforeRequest = (request) => {
    if (request === 'GET nodes') throw Object.create(TagNeeded.prototype);
  };
  expect(await blocking('other')).toMatchObject({ run: 'r1' });
});

it('-p never selects the move of another virtual host, even if that has the lock', async () => {
  const { cluster } = await working();
  expect((await lockOfOpenMove({ action: 'abort', vhost: 'shop' }).read(cluster)).held?.run).toBe('r1');
  await expect(lockOfOpenMove({ action: 'abort', vhost: 'other' }).read(cluster)).rejects.toThrow('r1 has locked');
});
