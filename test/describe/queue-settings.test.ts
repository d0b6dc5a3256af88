import { expect, test } from 'vitest';
import type { Queue } from '../../src/api/queues.ts';
import { Gaps } from '../../src/describe/gaps.ts';
import { explainSettings } from '../../src/describe/queue-settings.ts';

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
  expect(
    explainSettings(queue, all, version, new Gaps(() => {})).settings.find((one) => one.key === key),
  ).toMatchObject({
    origin,
    value: origin === 'policy' ? set : given,
    overrides: [{ value: origin === 'policy' ? given : set }],
  });
});

test('the broker settles a tie of priorities; without its word, the choice is unknown', () => {
  const all = { policies: [policy('a', { 'max-length': 1 }), policy('b', { 'max-length': 2 })], operatorPolicies: [] };
  const explain = (more: Queue, gaps = new Gaps(() => {})) => ({
    ...explainSettings({ name: 'q', type: 'classic', ...more }, all, '4.2.5', gaps),
    unknown: gaps.all,
  });
  expect(explain({ policy: 'b' })).toMatchObject({
    policies: [{ name: 'a', applies: false, reason: expect.stringContaining('same priority') }, { applies: true }],
    unknown: [],
  });
  expect(explain({}).unknown).toMatchObject([{ subject: 'which policy applies' }]);
});

const settingOf = (key: string, queue: Queue, version: string, given = {}, operator = {}) => {
  const all = { policies: [policy('p', given)], operatorPolicies: [policy('op', operator)] };
  return explainSettings({ name: 'q', ...queue }, all, version, new Gaps(() => {})).settings.find(
    (one) => one.key === key,
  );
};

const certain = { 'dead-letter-exchange': 'dead', 'dead-letter-strategy': 'at-least-once' };

test.each([
  ['quorum', '4.4.2', 'dead-letter-strategy', certain, 'at-most-once', 'needs overflow = reject-publish'],
  ['quorum', '4.4.2', 'dead-letter-strategy', { ...certain, overflow: 'reject-publish-dlx' }, 'at-most-once', 'needs'],
  [
    'quorum',
    '4.4.2',
    'dead-letter-strategy',
    { 'dead-letter-strategy': 'at-least-once' },
    null,
    'no dead-letter-exchange',
  ],
  ['quorum', '4.4.2', 'overflow', { overflow: 'reject-publish-dlx' }, 'drop-head', 'drops its oldest'],
  ['classic', '4.3.0', 'consumer-timeout', { 'consumer-timeout': 5 }, null, 'only quorum queues'],
  ['quorum', '4.4.2', 'delayed-retry-min', { 'delayed-retry-min': 5 }, null, 'needs both'],
])('a %s queue of %s ignores %s in %j', (type, version, key, given: Record<string, unknown>, value, reason) => {
  expect(settingOf(key, { type }, version, given)).toMatchObject({
    value,
    origin: 'default',
    overrides: [{ value: given[key], origin: 'policy' }],
    ignored_because: expect.stringContaining(reason),
  });
});

test.each([
  ['quorum', '4.4.2', 'dead-letter-strategy', certain, { overflow: 'reject-publish' }, 'at-least-once'],
  ['classic', '4.4.2', 'overflow', { overflow: 'reject-publish-dlx' }, {}, 'reject-publish-dlx'],
  ['classic', '4.2.5', 'consumer-timeout', { 'consumer-timeout': 5 }, {}, 5],
  [
    'quorum',
    '4.3.6',
    'delayed-retry-min',
    { 'delayed-retry-type': 'all', 'delayed-retry-min': 9 },
    { 'delayed-retry-min': 5 },
    9,
  ],
  ['classic', '3.13.7', 'queue-version', { 'queue-version': 1 }, { 'queue-version': 2 }, 2],
])('a %s queue of %s has %s from %j and the operator policy %j', (type, version, key, given, operator, value) => {
  expect(settingOf(key, { type }, version, given, operator)).toMatchObject({ value, ignored_because: null });
});

test.each([
  ['3.13.7', 'argument'],
  ['4.0.5', 'policy'],
])('%s takes queue-master-locator from the %s', (version, origin) => {
  const queue = { type: 'classic', arguments: { 'x-queue-master-locator': 'client-local' } };
  const given = { 'queue-master-locator': 'min-masters' };
  expect(settingOf('queue-master-locator', queue, version, given)).toMatchObject({ origin });
});
