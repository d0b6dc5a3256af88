import { expect, it } from 'vitest';
import { entranceOf, entrancePattern, federatedEntrances, refusedRetries } from '../../src/queues/rules/entrance.ts';
import { lengthLimitsOf } from '../../src/queues/rules/room.ts';

it.each([
  ['classic', 'drop-head', 'reject-publish', 'drop-head'],
  ['quorum', 'drop-head', 'reject-publish', 'reject-publish'],
  ['classic', undefined, 'reject-publish-dlx', 'reject-publish-dlx'],
  ['quorum', 'reject-publish-dlx', undefined, 'drop-head'],
])('a %s queue with the argument %s and the policy %s uses %s', (type, argument, overflow, expected) => {
  expect(lengthLimitsOf({ type, arguments: { 'x-overflow': argument } }, { overflow }, '4.0.5').overflow).toBe(
    expected,
  );
});

it('every queue has its own entrance, with a name that the broker accepts', () => {
  const names = ['amq', 'amq.gen-1', '_amq.gen-1', `${'😀'.repeat(63)}a`, `${'😀'.repeat(63)}b`].map((queue) =>
    entranceOf(queue),
  );
  expect(new Set(names).size).toBe(5);
  for (const name of names) {
    expect(name).toMatch(new RegExp(`^(?!amq\\.).*${entrancePattern}`));
    expect(Buffer.byteLength(name)).toBeLessThan(256);
  }
});

it.each([
  ['^team\\.', '^team\\.', 0],
  ['', '.*', 0],
  ['^other$', '^other$', 0],
  ['^amq\\.default$', '^team\\.work$', 1],
])('a user who writes %j and reads %j gets %i warnings', (write, read, warnings) => {
  expect(refusedRetries([{ user: 'app', write, read }], '/', ['team.work'])).toHaveLength(warnings);
});

it('warns of a federation policy only if it wins for the entrance', () => {
  const federation = { name: 'sites', pattern: '^shop', definition: { 'federation-upstream-set': 'all' } };
  expect(federatedEntrances([federation], ['shop.a', 'shop.b'])).toMatchObject([
    { problem: expect.stringContaining('policy sites') },
  ]);
  expect(federatedEntrances([{ ...federation, 'apply-to': 'queues' }], ['shop.a'])).toEqual([]);
  expect(federatedEntrances([federation, { pattern: entrancePattern, priority: 1 }], ['shop.a'])).toEqual([]);
});
