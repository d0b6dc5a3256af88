import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { Policy } from '../../src/api/policies.ts';
import type { Queue } from '../../src/api/queues.ts';
import { convertVhost, policyMismatches } from '../../src/queues/quorum/convert.ts';
import { currentPolicy, exactPatterns, noLimit, withDefaults } from '../../src/queues/quorum/policies.ts';
import { convertSettings } from '../../src/queues/quorum/settings.ts';
import { between, seeded } from '../helpers/properties.ts';

const convert = (version: string, queues: Queue[], policies: Policy[] = [], drop: string[] = []) =>
  convertVhost({ queues, policies, operatorPolicies: [] }, { version, drop });
const ha = { name: 'ha', pattern: '^orders', priority: 1, definition: { 'ha-mode': 'all', 'max-length': 5 } };

it.each([
  ['3.8.9', 'x-message-ttl', 5, 'blocks'],
  ['3.10.8', 'x-message-ttl', 5, undefined],
  ['3.8.9', 'x-overflow', 'drop-head', 'dropped'],
  ['4.3.6', 'x-overflow', 'reject-publish-dlx', 'blocks'],
  ['3.13.7', 'x-max-priority', 5, 'blocks'],
  ['4.0.5', 'x-max-priority', 5, 'differs'],
  ['3.8.9', 'x-queue-mode', 'lazy', 'moved'],
  ['3.10.8', 'x-queue-mode', 'lazy', 'dropped'],
  ['3.8.9', 'message-ttl', 5, undefined],
])('on %s the argument %s=%s: %s', (version, key, value, effect) => {
  expect(convertSettings({ [key]: value }, 'argument', { version }).changes[0]?.effect).toBe(effect);
});

it('a feature that the user gives up no longer blocks', () => {
  const queues = [{ name: 'q', arguments: { 'x-overflow': 'reject-publish-dlx' } }];
  expect(convert('3.10.8', queues).queues).toMatchObject([{ outcome: 'blocked' }]);
  expect(convert('3.10.8', queues, [], ['overflow']).queues[0]?.arguments).toEqual({
    'x-overflow': 'reject-publish',
    'x-queue-type': 'quorum',
  });
});

it.each([{ exclusive: true }, { auto_delete: true }, { durable: false }, { name: 'amq.gen-1' }])(
  '%j stays classic',
  (fields) => {
    expect(convert('4.0.5', [{ name: 'q', ...fields }]).queues).toMatchObject([{ outcome: 'stays' }]);
  },
);

it.each([
  ['3.10.8', [], { priority: 0, 'apply-to': 'queues' }],
  ['3.10.8', [{ name: 'low', definition: { 'max-length': 1 } }], { priority: 0.5 }],
  ['3.13.7', [], { priority: 1, 'apply-to': 'quorum_queues' }],
])('on %s beside %j a copy has %j, and a second plan reuses it', (version, others, fields) => {
  const { copies, switchedOff } = convert(version, [{ name: 'orders' }], [ha, ...others]);
  expect(switchedOff).toEqual([{ kind: 'policies', name: 'ha', keys: ['ha-mode'] }]);
  expect(copies).toMatchObject([{ name: 'ha-quorum', pattern: '^orders', ...fields }]);
  expect(convert(version, [{ name: 'orders.2' }], [ha, ...others, ...copies]).copies).toEqual([]);
});

it('trusts the broker for a pattern that only it can evaluate, and blocks without its answer', () => {
  const policies = [{ ...ha, pattern: '(?i)ORDERS' }];
  const { queues } = convert('3.10.8', [{ name: 'orders', policy: 'ha' }, { name: 'unreported' }], policies);
  expect(queues.map(({ outcome }) => outcome)).toEqual(['converted', 'blocked']);
});

it('for any policies, converted and later queues keep their limit and no other queue changes', async () => {
  const anyPolicy = fc
    .tuple(between(0, 4), fc.constantFrom('', '^a', 'b', 'c$', '^ab'), between(0, 3))
    .map(([priority, pattern, kind]) => {
      const limit = { 'max-length': priority + 1 };
      const definitions = [
        limit,
        { 'ha-mode': 'all' },
        { ...limit, 'ha-mode': 'all' },
        { ...limit, 'queue-mode': 'lazy' },
      ];
      return withDefaults({ name: `p${priority}`, priority, pattern, definition: definitions[kind] ?? limit });
    });
  const anyPolicies = fc.uniqueArray(anyPolicy, { selector: ({ priority }) => priority, maxLength: 5 });
  const names = ['a', 'ab', 'abc', 'b', 'b.c', 'c'];
  const anyQueue = (name: string) =>
    fc.record({
      name: fc.constant(name),
      type: fc.constantFrom('classic', 'classic', 'classic', 'quorum'),
      arguments: fc.constantFrom<Record<string, string>>(
        {},
        {},
        { 'x-queue-mode': 'lazy' },
        { 'x-queue-master-locator': 'random' },
      ),
    });
  const anyQueues = fc.tuple(...names.map(anyQueue));
  const property = fc.property(
    fc.constantFrom('3.8.9', '3.10.8', '3.13.7'),
    anyPolicies,
    anyQueues,
    fc.subarray(names, { maxLength: 3 }),
    (version, policies, queues, skipped) => {
      const result = convertVhost(
        { queues, policies, operatorPolicies: [] },
        { version, selects: (name) => !skipped.includes(name) },
      );
      const all = [...policies, ...result.copies];
      for (const name of version === '3.13.7' && !result.leavesDurableClassic && result.queues.length > 0
        ? ['a2', 'ab2', '2b', '2c', '2']
        : []) {
        const definition = currentPolicy(policies, { name, type: 'classic' }, version).policy?.definition ?? {};
        const later = currentPolicy(all, { name, type: 'quorum' }, version).policy?.definition ?? {};
        expect({ ...noLimit, ...later }['max-length'], `later queue ${name}`).toBe(
          { ...noLimit, ...definition }['max-length'],
        );
      }
      for (const queue of queues) {
        const before = currentPolicy(policies, queue, version).policy;
        const meanwhile = currentPolicy(all, queue, version);
        const planned = result.queues.find(({ name }) => name === queue.name);
        const label = `queue ${queue.name}`;
        expect(meanwhile.certain, label).toBe(true);
        if (planned === undefined) {
          expect(meanwhile.policy, label).toBe(before);
          continue;
        }
        expect(meanwhile.policy?.definition ?? {}, label).toMatchObject(before?.definition ?? {});
        const { policy, certain } = currentPolicy(all, { ...queue, type: 'quorum' }, version);
        expect([planned.outcome, certain, policy?.name], label).toEqual(['converted', true, planned.after.policy]);
        expect(policyMismatches(planned, before?.definition ?? {}, version), label).not.toContain('max-length');
      }
    },
  );
  await fc.assert(property, seeded(300));
});

it('excludes existing quorum queues from a copy, or reports that later queues lack the policy', () => {
  const beside = (count: number) =>
    convert(
      '3.13.7',
      [{ name: 'orders' }, ...Array.from({ length: count }, (_, at) => ({ name: `orders.${at}`, type: 'quorum' }))],
      [ha],
    );
  expect(beside(1)).toMatchObject({ copies: [{ pattern: '^(?!(?:orders\\.0)$)orders' }], notInherited: [] });
  expect(beside(3000)).toMatchObject({ copies: [{ pattern: '^(?:orders)$' }], notInherited: [{ name: 'ha' }] });
});

it('does not copy a pattern that the newest versions refuse as too long', () => {
  const long = { ...ha, pattern: `^orders|${'x'.repeat(1024)}` };
  expect(convert('3.13.7', [{ name: 'orders' }], [long])).toMatchObject({
    copies: [{ pattern: '^(?:orders)$' }],
    notInherited: [{ name: 'ha' }],
  });
});

it.each([
  ['^qq', 'ha-quorum', 0],
  ['qq', undefined, 1],
])('the policy for the quorum queues %s keeps its later queues', (pattern, ofOthers, warnings) => {
  const own = { name: 'qq', pattern, 'apply-to': 'quorum_queues', definition: { 'delivery-limit': 3 } };
  const policies = [{ ...ha, pattern: '.*' }, own].map(withDefaults);
  const { copies, notInherited } = convert('3.13.7', [{ name: 'orders' }, { name: 'qq.a', type: 'quorum' }], policies);
  const policyOf = (name: string) =>
    currentPolicy([...policies, ...copies], { name, type: 'quorum' }, '3.13.7').policy?.name;
  expect([policyOf('qq.b'), policyOf('new'), notInherited.length]).toEqual(['qq', ofOthers, warnings]);
});

it('exact patterns cover each name once, and are short enough for every version', async () => {
  await fc.assert(
    fc.property(fc.uniqueArray(fc.string({ unit: 'grapheme', maxLength: 20 }), { size: 'large' }), (names) => {
      const parts = exactPatterns(names);
      expect(parts.flatMap(({ queues }) => queues)).toEqual(names);
      for (const { pattern, queues } of parts) {
        expect(Buffer.byteLength(pattern)).toBeLessThanOrEqual(1024);
        expect(names.filter((name) => new RegExp(pattern).test(name))).toEqual(queues);
      }
    }),
    seeded(20),
  );
});
