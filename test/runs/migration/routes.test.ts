import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { overflowInMove } from '../../../src/queues/rules/room.ts';
import { mustMatch, reachedQueues } from '../../../src/queues/rules/routes.ts';
import { messagesIn } from '../../../src/runs/migration/migration-run.ts';
import { compareCounts } from '../../../src/runs/vhosts/compare-counts.ts';

it('a topic binding matches like the regular expression of its pattern', async () => {
  const words = (...choices: string[]) => fc.array(fc.constantFrom(...choices), { maxLength: 4 });
  const property = fc.property(words('a', 'b', '*', '#'), words('a', 'b'), (pattern, key) => {
    const bindings = [{ destination: 'q', destination_type: 'queue', routing_key: pattern.join('.') }];
    const reached = reachedQueues(new Map([['x', { type: 'topic', bindings }]]), {
      exchange: 'x',
      routingKey: key.join('.'),
    });
    const expression = new RegExp(`^${pattern.join('').replaceAll('*', '.').replaceAll('#', '.*')}$`);
    expect(reached).toEqual(expression.test(key.join('')) ? ['q'] : []);
  });
  await fc.assert(property, { seed: 1, numRuns: 1000 });
});

it.each([
  [true, ['work'], 50, []],
  [true, ['work'], 45, [5]],
  [true, ['other'], 50, [50, -50]],
  [false, ['work'], 50, []],
])(
  'with TTL %s and dead letters to %j, %i messages in work leave the differences %j',
  (hasTtl, deadLettersTo, work, missing) => {
    const expected = [
      { name: 'retry', messages: 50, hasTtl, deadLettersTo },
      { name: 'work', messages: 0, hasTtl: false },
    ];
    expect(compareCounts(expected, (name) => (name === 'work' ? work : 0), 0).map((one) => one.missing)).toEqual(
      missing,
    );
  },
);

it('a queue without a count is not empty', () => {
  expect(() => messagesIn(new Map([['orders', { name: 'orders' }]]), 'orders')).toThrow('orders does not answer');
});

it.each([
  ['quorum', undefined, undefined, '4.3.6', 'needs policy'],
  ['quorum', 'drop-head', undefined, '4.3.6', 'needs policy'],
  ['quorum', 'reject-publish', undefined, '4.3.6', 'safe'],
  ['quorum', 'reject-publish', 'drop-head', '4.3.6', 'drops'],
  ['quorum', undefined, undefined, '3.8.9', 'drops'],
  ['classic', 'drop-head', undefined, '4.3.6', 'drops'],
])(
  'a limited %s queue with x-overflow %s and operator policy %s on %s: %s',
  (type, argument, overflow, version, expected) => {
    const queue = { type, arguments: { 'x-max-length': 5, 'x-overflow': argument } };
    expect(overflowInMove(queue, { overflow }, { overflow }, version)).toBe(expected);
  },
);

it.each([
  ['fanout', 'any', undefined, true],
  ['topic', '#', undefined, true],
  ['topic', '*.*', undefined, false],
  ['topic', '*.*', 'a.b', true],
  ['direct', 'a', undefined, false],
  ['headers', '', 'a', false],
])('a %s exchange bound with %j is certain to route the key %s: %s', (type, routing_key, key, isCertain) => {
  expect(mustMatch(type, { routing_key }, key)).toBe(isCertain);
});
