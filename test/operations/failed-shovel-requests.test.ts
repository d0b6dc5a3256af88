// The broker stores or deletes a shovel's parameter first, so a request that fails can have taken effect.

import { expect, test, vi } from 'vitest';
import { CheckFailed, NotFound, Unavailable } from '../../src/errors.ts';
import { moveMessages } from '../../src/operations/move-messages/procedure.ts';
import { moveMessages as moveQueues } from '../../src/runs/migration/move.ts';
import { lockedOut } from '../runs/migration/migration-scene.ts';
import { MoveScene } from './move-scene.ts';

const serverError = () => Object.assign(new Unavailable('HTTP 500'), { why: 'server' });

test.each(['PUT', 'DELETE'])('a migration empties its queue and leaves no shovel after a failed %s', async (method) => {
  const counts = { orders: 5 };
  const { run, answers } = lockedOut(counts);
  // This failure must not replace that of the request.
  run.engine.cluster.members = () => Promise.reject(new CheckFailed('the user may not list nodes'));
  let [exists, hasFailed] = [false, false];
  const failOnce = (at: string) => {
    if (hasFailed || at !== method) return;
    hasFailed = true;
    throw serverError();
  };
  answers['PUT parameters/shovel/shop/out'] = () => {
    exists = true;
    if (method === 'DELETE' && !hasFailed) counts.orders = 5;
    failOnce('PUT');
  };
  answers['DELETE parameters/shovel/shop/out'] = () => {
    if (!exists) throw new NotFound('not found');
    exists = false;
    failOnce('DELETE');
  };
  await run.always('move-out', () =>
    moveQueues(run, [{ name: 'out', source: 'orders', target: { queue: 'holding' } }]),
  );
  expect({ ...counts, exists, hasFailed }).toEqual({ orders: 0, exists: false, hasFailed: true });
});

test('a resumed move does not count a batch whose shovel went with a failed deletion', async () => {
  const scene = new MoveScene();
  const { plan } = await scene.plan();
  scene.shovel = () => false;
  scene.beforeRequest = (request) => {
    if (!scene.temporary.some((path) => path.startsWith('parameters/'))) return;
    if (request.startsWith('GET queues')) throw new CheckFailed('a reason to pause');
    if (request.startsWith('DELETE') && scene.stored.delete(request.slice('DELETE '.length))) throw serverError();
  };
  const emit = vi.fn();
  await expect(moveMessages.run({ ...scene.engine(plan), emit })).rejects.toThrow('a reason to pause');
  expect(emit).toHaveBeenCalledWith({ event: 'warning', message: expect.stringContaining('supervisor of shovels') });
  scene.shovel = (count) => scene.transfer(count);
  await moveMessages.run(scene.engine(plan));
  expect([scene.dead.messages, scene.orders.messages]).toEqual([0, 2500]);
});

test('a migration renews the lease of a source while the requests for its shovel fail', async () => {
  const counts = { orders: 5 };
  const { run, answers } = lockedOut(counts);
  let [failures, renewals] = [0, 0];
  for (const method of ['PUT', 'DELETE'])
    answers[`${method} parameters/shovel/shop/out`] = () => {
      [counts.orders, failures] = [5, failures + 1];
      throw new Unavailable('no answer');
    };
  const move = { name: 'out', source: 'orders', target: { queue: 'holding' }, renew: async () => void renewals++ };
  await expect(run.always('move-in', () => moveQueues(run, [move]))).rejects.toThrow('messages do not leave');
  expect(failures).toBeGreaterThan(1);
  expect(renewals).toBe(failures);
});

test.each(['stalls', 'is given up'])('a batch that %s is not counted after a kill at its deletion', async (end) => {
  const scene = new MoveScene();
  const { plan } = await scene.plan();
  scene.shovel = () => false;
  const killed = () => {
    throw new Error('killed');
  };
  scene.beforeRequest = (request) => {
    if (!scene.temporary.some((path) => path.startsWith('parameters/'))) return;
    if (end === 'is given up' && request.startsWith('GET queues')) throw new CheckFailed('a reason to pause');
    if (request.startsWith('DELETE') && scene.stored.delete(request.slice('DELETE '.length)))
      scene.beforeRequest = killed;
  };
  await expect(moveMessages.run(scene.engine(plan))).rejects.toThrow();
  expect(scene.beforeRequest).toBe(killed);
  scene.beforeRequest = () => {};
  scene.shovel = (count) => scene.transfer(count);
  await moveMessages.run(scene.engine(plan));
  expect([scene.dead.messages, scene.orders.messages]).toEqual([0, 2500]);
});

test.each([
  ['PUT', 'Resume or abort'],
  ['DELETE', 'clear_parameter'],
])('a pause whose %s fails leaves the shovel, and advises: %s', async (method, advice) => {
  const scene = new MoveScene();
  const { plan } = await scene.plan();
  scene.shovel = () => false;
  let isPausing = false;
  scene.beforeRequest = (request) => {
    if (isPausing && request.startsWith(method)) throw serverError();
    if (scene.batches.length === 0 || !request.startsWith('GET queues')) return;
    isPausing = true;
    throw new CheckFailed('a reason to pause');
  };
  const emit = vi.fn();
  await expect(moveMessages.run({ ...scene.engine(plan), emit })).rejects.toThrow('a reason to pause');
  expect(scene.temporary).toContainEqual(expect.stringMatching(/^parameters/));
  expect(emit).toHaveBeenCalledWith({ event: 'warning', message: expect.stringContaining(advice) });
});

test('federation links are locked out again after the shovel of an empty queue failed to start', async () => {
  const counts = { orders: 5, mail: 0 };
  const { run, answers } = lockedOut(counts);
  run.engine.cluster.members = () => Promise.reject(new CheckFailed('the user may not list nodes'));
  const shovels = new Set<string>();
  answers.connections = () =>
    [...shovels].flatMap((name) => [1, 2].map((end) => ({ vhost: 'shop', name: name + end })));
  answers['DELETE parameters/shovel/shop/orders'] = () => shovels.delete('orders');
  answers['vhost-limits'] = [];
  // A link refills the queue until the virtual host refuses connections.
  answers['PUT parameters/shovel/shop/orders'] = () => {
    counts.orders = 5;
    shovels.add('orders');
  };
  answers['PUT vhost-limits/shop/max-connections'] = () => {
    counts.orders = 0;
  };
  answers['PUT parameters/shovel/shop/mail'] = () => {
    answers['PUT parameters/shovel/shop/mail'] = () => shovels.add('mail');
    throw serverError();
  };
  const warn = vi.spyOn(run, 'warn');
  const moves = Object.keys(counts).map((name) => ({ name, source: name, target: { queue: 'holding' } }));
  await run.always('move-out', () => moveQueues(run, moves, undefined, { keepsLinksOut: true }));
  expect(counts.orders).toBe(0);
  expect(warn).not.toHaveBeenCalledWith(expect.stringContaining('has not become shorter'));
});
