import { readFileSync } from 'node:fs';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { UnreadableRecord } from '../../src/cluster/stored-runs/stored-version.ts';
import { parseVhostMoves } from '../../src/cluster/stored-runs/vhost-moves.ts';
import { compareDefinitions } from '../../src/operations/move-vhost/compare.ts';
import { definitionVerdicts } from '../../src/operations/move-vhost/definition-checks.ts';
import type { Definitions } from '../../src/operations/move-vhost/definitions.ts';
import { seeded } from '../helpers/properties.ts';

const queue = (name: string, more: object = {}) => ({
  name,
  type: 'classic',
  definition: { name, vhost: 'shop', type: 'classic', durable: true, arguments: {}, ...more },
});

const definitions = (version: string, more: object = {}) =>
  ({
    ...{ version, vhost: {}, limits: {}, userLimits: new Map(), isHosted: false, users: [], permissions: [] },
    ...{ topicPermissions: [], exchanges: [], queues: [], bindings: [], policies: [], operatorPolicies: [], ...more },
  }) as Definitions;

function judge(source: Definitions, target: Definitions, withSurvivors = false) {
  const comparison = compareDefinitions(source, target, { version: target.version }, withSurvivors);
  const verdicts = definitionVerdicts({
    options: { vhost: 'shop', from: 'blue', to: 'green' },
    source,
    target,
    comparison,
  });
  return { ...comparison, found: verdicts.filter(({ level }) => level !== 'ok') };
}

test('copies no object of a provider, and blocks if that changes a limit', () => {
  const policies = [{ name: 'AWS-DEFAULT-POLICY', pattern: '.', definition: { 'max-length': 500 } }];
  const users = [{ name: 'monitor', tags: ['protected'] }];
  const source = definitions('3.13.7', {
    queues: [queue('orders')],
    policies,
    users,
    permissions: [{ user: 'monitor' }],
  });
  const { missing, found } = judge(source, definitions('4.2.5'));
  expect(missing).toMatchObject({ policies: [], users: [], permissions: [], queues: [{ name: 'orders' }] });
  expect(found).toMatchObject([{ check: 'policies', level: 'blocker', override: 'message-loss' }]);
});

test('judges what temporary queues declare, and copies an auto-delete one only once its clients are out', () => {
  const queues = [
    queue('amq.gen-1', { exclusive: true, durable: false, arguments: { 'x-queue-master-locator': 'client-local' } }),
    queue('waiting', { auto_delete: true }),
  ];
  const sides = [definitions('3.13.7', { queues }), definitions('4.3.6')] as const;
  expect(judge(...sides)).toMatchObject({ queues: [], found: [{ level: 'blocker', override: 'refused-clients' }] });
  expect(judge(...sides, true).queues).toMatchObject([{ name: 'waiting' }]);
});

test('an older target blocks a policy that it does not know', () => {
  const policies = [{ name: 'p', pattern: '.', 'apply-to': 'quorum_queues', definition: { 'delivery-limit': 5 } }];
  const { missing, found } = judge(definitions('4.3.6', { policies }), definitions('3.10.8'));
  expect([missing.policies, found]).toMatchObject([
    [],
    expect.arrayContaining([expect.objectContaining({ problem: expect.stringContaining('green refuses policy p') })]),
  ]);
});

test('names the permissions that only the target has', () => {
  const target = definitions('4.3.6', { users: [{ name: 'former' }], permissions: [{ user: 'former' }] });
  expect(judge(definitions('4.3.6'), target).found).toMatchObject([
    { problem: expect.stringMatching(/keep their .*: former$/) },
  ]);
});

test('opens the records of version 1, but not those of another cluster', () => {
  const stored = JSON.parse(
    readFileSync(new URL('../fixtures/written-by-0.2.0/move-vhost/paused.json', import.meta.url), 'utf8'),
  );
  expect(parseVhostMoves(stored, ['rabbit@bl1'])).toMatchObject([
    {
      role: 'source',
      to: 'green',
      closed: { since: expect.any(Number) },
      counted: [{ name: 'orders' }],
      hook: 'begun',
    },
  ]);
  expect(parseVhostMoves(stored, ['rabbit@other'])).toEqual([]);
  expect(() => parseVhostMoves({ ...stored, version: 2 }, ['rabbit@bl1'])).toThrow('a newer rabbitctl');
});

test('a damaged record is refused as such', async () => {
  const stored = fc.oneof(fc.jsonValue(), fc.record({ moves: fc.oneof(fc.json(), fc.string()) }));
  const property = fc.property(stored, (value) => {
    try {
      expect(parseVhostMoves(value, ['rabbit@mq1'])).toEqual([]);
    } catch (error) {
      expect(error).toBeInstanceOf(UnreadableRecord);
    }
  });
  await fc.assert(property, seeded(300));
});

const quorum = (name: string, args = {}) => ({ ...queue(name, { type: 'quorum', arguments: args }), type: 'quorum' });

test('a move to RabbitMQ 4 keeps unlimited retries, and the way back leaves those policies behind', () => {
  const cap = { name: 'cap', pattern: '^capped', 'apply-to': 'queues', priority: 0, definition: { 'max-length': 90 } };
  const queues = [quorum('plain'), quorum('capped'), quorum('few', { 'x-delivery-limit': 5 })];
  const blue = definitions('3.13.7', { queues, operatorPolicies: [cap] });
  const { retries, found } = judge(blue, definitions('4.2.5', { queues: [quorum('invoices')] }));
  expect(retries.policies).toMatchObject([
    { name: 'cap-quorum', definition: { 'max-length': 90, 'delivery-limit': 100_000 } },
    { name: 'keep-retries', pattern: expect.stringContaining('(?!(?:invoices)') },
  ]);
  expect(found.filter(({ check }) => check !== 'routing')).toMatchObject([
    { check: 'delivery-limit', level: 'warning' },
  ]);

  const green = definitions('4.2.5', { queues, operatorPolicies: [cap, ...retries.policies] });
  const settled = { policyWrites: [], retries: { policies: [] }, found: [] };
  expect(judge(blue, green)).toMatchObject(settled);
  expect(judge(green, { ...blue, handedOver: new Set() })).toMatchObject(settled);
});

test('a target whose operator policies are read-only blocks until the operator chooses a delivery limit', () => {
  const [queues, hosted] = [[quorum('plain')], definitions('4.2.5', { isHosted: true })];
  expect(judge(definitions('3.13.7', { queues }), hosted)).toMatchObject({
    retries: { policies: [] },
    found: [{ check: 'delivery-limit', level: 'blocker', override: 'message-loss' }],
  });
  const policies = [
    { vhost: 'shop', name: 'p', pattern: '.', 'apply-to': 'quorum_queues', definition: { 'delivery-limit': 20 } },
  ];
  expect(judge(definitions('3.13.7', { queues, policies }), hosted).found).toEqual([]);
  expect(judge(definitions('4.0.5', { queues }), hosted).found).toEqual([]);
});
