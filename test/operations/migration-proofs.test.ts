import { describe, expect, it } from 'vitest';
import type { Queue } from '../../src/api/queues.js';
import { DataError } from '../../src/errors.js';
import { emptyVhost } from '../../src/operations/migrate-queues/finish.js';
import { clusterOf, lockedOut } from './migration-scene.js';

/** A `finish` whose virtual hosts each have the queue `orders`. */
function finishing(old: () => Queue, target: () => Queue, counts: Record<string, number> = {}) {
  const scene = lockedOut(counts, { way: 'finish', into: 'new', done: [], counted: undefined });
  clusterOf(scene);
  scene.answers['queues/shop'] = () => [{ name: 'orders', ...old() }];
  scene.answers['queues/new'] = () => [{ name: 'orders', ...target() }];
  return scene;
}

describe('finish with a quorum queue that has a single active consumer', () => {
  const single = { type: 'quorum', state: 'running', messages: 0, arguments: { 'x-single-active-consumer': true } };
  function finish(old: () => Queue, counts: Record<string, number> = {}) {
    const scene = finishing(old, () => ({ messages: 0 }), counts);
    scene.answers['POST queues/shop/orders/get'] = () => Promise.reject(new DataError('RESOURCE_LOCKED'));
    return scene;
  }

  it('ends without a fetch', async () => {
    expect((await emptyVhost(finish(() => single).run, 'new')).hint).toContain('Its queues are empty');
  });

  it('moves a message that only the next published count shows', async () => {
    const counts = { orders: 1 };
    let closedAt = Number.POSITIVE_INFINITY;
    const { run, answers } = finish(
      () => ({ ...single, messages: run.engine.clock.now() >= closedAt + 5000 ? counts.orders : 0 }),
      counts,
    );
    answers['vhost-limits'] = [];
    answers['PUT vhost-limits/shop/max-connections'] = () => {
      closedAt = Math.min(closedAt, run.engine.clock.now());
    };
    await emptyVhost(run, 'new');
    expect(counts.orders).toBe(0);
  });

  it('does not trust the count of a queue without a majority', async () => {
    const { run } = finish(() => ({ ...single, state: 'minority' }));
    await expect(emptyVhost(run, 'new')).rejects.toThrow('queue orders does not answer');
  });
});
