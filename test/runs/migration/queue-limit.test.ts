import { expect, it } from 'vitest';
import { liftQueueLimit, restoreQueueLimit } from '../../../src/runs/migration/queue-limit.ts';
import { lockedOut } from './migration-scene.ts';

const limit = 'vhost-limits/shop/max-queues';

function limitedTo(value: number) {
  const scene = lockedOut({ orders: 0, mail: 0 });
  const set = (now: number | undefined) => {
    scene.answers['vhost-limits'] = [{ vhost: 'shop', value: { 'max-queues': now } }];
  };
  set(value);
  return { ...scene, set };
}

it('a tight max-queues is lifted and restored, also if the run begins twice', async () => {
  const { run, writes, set } = limitedTo(3);
  await liftQueueLimit(run);
  expect(writes.has(`DELETE ${limit}`)).toBe(true);
  set(undefined);
  await liftQueueLimit(run);
  await restoreQueueLimit(run);
  expect(writes.get(`PUT ${limit}`)).toEqual({ value: 3 });
});

it('a limit that was set during the run stays', async () => {
  const { run, writes, set } = limitedTo(3);
  await liftQueueLimit(run);
  set(50);
  await restoreQueueLimit(run);
  expect(writes.has(`PUT ${limit}`)).toBe(false);
});

it.each([-1, 1000])('max-queues %i is left alone', async (value) => {
  const { run, writes } = limitedTo(value);
  await liftQueueLimit(run);
  await restoreQueueLimit(run);
  expect([...writes.keys()]).toEqual([]);
});
