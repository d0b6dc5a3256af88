import { describe, expect, it } from 'vitest';
import type { Queue } from '../../../src/api/queues.ts';
import { DataError } from '../../../src/errors.ts';
import { emptyVhost } from '../../../src/runs/migration/finish.ts';
import { convertInPlace } from '../../../src/runs/migration/in-place.ts';
import { type Migration, temporaryName } from '../../../src/runs/migration/plan/record.ts';
import { clusterOf, lockedOut } from './migration-scene.ts';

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

describe('a message TTL', () => {
  const week = 7 * 86_400_000;
  const holding = temporaryName('orders', 'holding');
  const shortfall = 'orders (5 before the move, 4 after it)';
  const replaced = ['prepare', 'move-out', 'replace'] as const;
  function convert(ttl: number, counts: Record<string, number>, changes: Partial<Migration>) {
    const policy = { definition: { 'message-ttl': ttl } };
    const queues = [{ name: 'orders', before: policy, after: policy }] as unknown as Migration['queues'];
    const { run } = lockedOut(counts, { queues, counted: [5], held: [5], ...changes });
    return { run, ended: convertInPlace(run) };
  }

  it('explains a shortfall in move-out, where messages have any age', async () => {
    const { run, ended } = convert(week, { orders: 0, [holding]: 4 }, { done: ['prepare'] });
    // The fake broker cannot replace a queue.
    await ended.catch(() => {});
    expect(run.record).toMatchObject({ done: ['prepare', 'move-out'], missing: 1 });
  });

  it('does not explain a shortfall in a holding queue', async () => {
    await expect(convert(1, { orders: 0, [holding]: 4 }, {}).ended).rejects.toThrow(shortfall);
  });

  it('does not explain a shortfall in move-in before it has passed', async () => {
    await expect(convert(week, { orders: 4 }, { done: replaced }).ended).rejects.toThrow(shortfall);
  });

  it.each([
    [1000, {}],
    [week, { movingInSince: -week }],
  ])('of %i ms explains a shortfall in move-in once it has passed: %j', async (ttl, earlier) => {
    const { hint } = await convert(ttl, { orders: 4 }, { done: replaced, ...earlier }).ended;
    expect(hint).toContain('1 message expired');
  });

  it.each([
    ['the target, not passed', undefined, week, 0, false],
    ['the target, passed', undefined, 1000, 0, true],
    ['a target with older messages', undefined, week, 2, true],
    ['the source', week, undefined, 0, true],
  ])('of %s in finish', async (_, sourceTtl, targetTtl, own, explains) => {
    const counts = { orders: 5 };
    const { run } = finishing(
      () => ({ messages: counts.orders, arguments: { 'x-message-ttl': sourceTtl } }),
      () => ({ messages: own + (counts.orders === 0 ? 4 : 0), arguments: { 'x-message-ttl': targetTtl } }),
      counts,
    );
    const ended = emptyVhost(run, 'new');
    if (explains) expect((await ended).hint).toContain('1 message expired');
    else await expect(ended).rejects.toThrow(shortfall);
  });
});
