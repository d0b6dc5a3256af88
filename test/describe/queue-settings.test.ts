import { expect, test } from 'vitest';
import type { Queue } from '../../src/api/queues.js';
import { Gaps } from '../../src/describe/gaps.js';
import { explainSettings } from '../../src/describe/queue-settings.js';

const policy = (name: string, definition: Record<string, unknown>, more = {}) => ({
  name,
  pattern: '^q',
  definition,
  ...more,
});

test.each([
  ['classic', '4.2.5', 'max-length', 5, 9, 'argument'],
  ['classic', '4.2.5', 'max-length', 9, 5, 'policy'],
  ['classic', '4.2.5', 'dead-letter-exchange', 'b', 'a', 'argument'],
  ['classic', '4.2.5', 'overflow', 'drop-head', 'reject-publish', 'argument'],
  ['quorum', '4.2.5', 'overflow', 'drop-head', 'reject-publish', 'policy'],
  ['quorum', '4.2.5', 'delivery-limit', -1, 50, 'policy'],
  ['quorum', '4.2.5', 'expires', 5, 9, 'argument'],
  ['quorum', '3.13.7', 'expires', 5, 9, 'policy'],
  ['stream', '4.2.5', 'max-length-bytes', 5, 9, 'policy'],
])('a %s queue of %s takes %s (argument %s, policy %s) from the %s', (type, version, key, given, set, origin) => {
  const queue = { name: 'q', type, arguments: { [`x-${key}`]: given } };
  const all = { policies: [policy('p', { [key]: set })], operatorPolicies: [] };
  expect(explainSettings(queue, all, version, new Gaps()).settings.find((one) => one.key === key)).toMatchObject({
    origin,
    value: origin === 'policy' ? set : given,
    overrides: [{ value: origin === 'policy' ? given : set }],
  });
});

test('the broker settles a tie of priorities; without its word, the choice is unknown', () => {
  const all = { policies: [policy('a', { 'max-length': 1 }), policy('b', { 'max-length': 2 })], operatorPolicies: [] };
  const explain = (more: Queue, gaps = new Gaps()) => ({
    ...explainSettings({ name: 'q', type: 'classic', ...more }, all, '4.2.5', gaps),
    unknown: gaps.all,
  });
  expect(explain({ policy: 'b' })).toMatchObject({
    policies: [{ name: 'a', applies: false, reason: expect.stringContaining('same priority') }, { applies: true }],
    unknown: [],
  });
  expect(explain({}).unknown).toMatchObject([{ subject: 'which policy applies' }]);
});
