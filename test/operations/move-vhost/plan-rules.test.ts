import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { ManagementApi } from '../../../src/api/management-api.ts';
import { lockedOutForGood } from '../../../src/operations/move-vhost/client-checks.ts';
import { compareDefinitions } from '../../../src/operations/move-vhost/compare.ts';
import { definitionVerdicts } from '../../../src/operations/move-vhost/definition-checks.ts';
import { type Definitions, withRecord } from '../../../src/operations/move-vhost/definitions.ts';
import { targetRisks } from '../../../src/operations/move-vhost/move-checks.ts';
import { portableBinding } from '../../../src/operations/move-vhost/mqtt-sessions.ts';
import type { MoveRecord } from '../../../src/operations/move-vhost/record.ts';
import { targetVerdicts } from '../../../src/operations/move-vhost/target-checks.ts';
import { reachedQueues } from '../../../src/queues/rules/routes.ts';
import { hostsEntering } from '../../../src/runs/vhosts/link-uris.ts';
import { seeded } from '../../helpers/properties.ts';

const side = (more: object) =>
  ({
    ...{ version: '4.3.6', vhost: {}, limits: {}, userLimits: new Map(), isHosted: false, users: [], permissions: [] },
    ...{ topicPermissions: [], exchanges: [], queues: [], bindings: [], policies: [], operatorPolicies: [], ...more },
  }) as Definitions;

const queue = (name: string, messages = 0, args = {}, type = 'classic') => ({
  ...{ name, type, counts: { messages, ready: messages }, sample: { messages, bytes: 10 * messages } },
  definition: { name, vhost: 'shop', type, durable: true, arguments: args },
});

const judged = (source: Definitions, target: Definitions) => ({
  ...{ options: { vhost: 'shop', from: 'blue', to: 'green' }, source, target },
  comparison: compareDefinitions(source, target, { version: target.version }),
});

const bound = (destination: string, routing_key: string) => ({
  ...{ vhost: 'shop', source: 'events', destination, destination_type: 'queue', routing_key, arguments: {} },
});

/** Without a policy to write, the checks ask the broker nothing. */
const blockers = async (source: Definitions, target: Definitions) =>
  (await targetVerdicts({} as ManagementApi, judged(source, target), true)).filter(({ level }) => level === 'blocker');

const sharing = (type: string, ours: string, theirs: string) => {
  const exchanges = [{ name: 'events', vhost: 'shop', type }];
  return blockers(
    side({ exchanges, queues: [queue('orders')], bindings: [bound('orders', ours)] }),
    side({ exchanges, queues: [queue('invoices')], bindings: [bound('invoices', theirs)] }),
  );
};

test.each([
  ['direct', 'a', 'b', 0],
  ['direct', 'a', 'a', 1],
  ['topic', 'shop.#', 'billing.#', 0],
  ['topic', 'a.*', 'a.b.c', 0],
  ['fanout', 'a', 'b', 1],
])('on a %s exchange, %s beside the key %s of the target gives %i blockers', async (type, ours, theirs, count) => {
  expect(await sharing(type, ours, theirs)).toHaveLength(count);
});

test('topic bindings that share a message always block', async () => {
  const words = (...all: string[]) =>
    fc.array(fc.constantFrom(...all), { minLength: 1, maxLength: 3 }).map((some) => some.join('.'));
  // The broker refuses more.
  const pattern = words('a', 'b', '*', '#').filter((one) => one !== '#.#.#');
  const property = fc.property(pattern, pattern, words('a', 'b'), async (ours, theirs, routingKey) => {
    const routes = new Map([['events', { type: 'topic', bindings: [bound('one', ours), bound('other', theirs)] }]]);
    fc.pre(reachedQueues(routes, { exchange: 'events', routingKey }).length === 2);
    expect(await sharing('topic', ours, theirs)).toHaveLength(1);
  });
  await fc.assert(property, seeded(200));
});

test('another default queue type blocks only if the target has queues of its own', async () => {
  const source = side({ vhost: { default_queue_type: 'quorum' } });
  expect(await blockers(source, side({}))).toEqual([]);
  expect(await blockers(source, side({ queues: [queue('invoices')] }))).toMatchObject([{ override: 'target-changes' }]);
});

test.each([
  ['classic', { 'x-max-length': 10 }, 10, 0, false],
  ['classic', { 'x-max-length': 10 }, 11, 0, true],
  ['classic', { 'x-max-length': 10 }, 6, 5, true],
  ['quorum', { 'x-max-length': 10 }, 11, 0, false],
  ['quorum', { 'x-max-length': 10 }, 12, 0, true],
  ['classic', { 'x-max-length-bytes': 100 }, 10, 0, false],
  ['classic', { 'x-max-length-bytes': 100 }, 11, 0, true],
])('a %s queue with %j, %i messages and %i on the target is too full: %s', (type, limit, ours, theirs, isFull) => {
  const having = (count: number) =>
    side({ queues: [queue('jobs', count, { ...limit, 'x-overflow': 'reject-publish' }, type)] });
  const found = definitionVerdicts(judged(having(ours), having(theirs)));
  expect(found.some(({ check }) => check === 'full-queues')).toBe(isFull);
});

test('the way back removes a setting only if the record shows that this source has got it', () => {
  const blue = side({
    limits: { 'max-queues': 5 },
    policies: [{ vhost: 'shop', name: 'p', pattern: '.', definition: { expires: 9 } }],
  });
  const { handedOver } = judged(blue, side({})).comparison;
  const removed = (more: object) => {
    const record = { role: 'source', opened: true, closed: { since: 0 }, peers: ['rabbit@green'], ...more };
    const target = withRecord(blue, record as unknown as MoveRecord, ['rabbit@green']);
    return judged(side({}), target).comparison.settings.changes.map(({ name }) => name);
  };
  expect(removed({ handedOver })).toEqual(['p', 'max-queues']);
  expect(removed({})).toEqual([]);
  expect(removed({ handedOver, peers: ['rabbit@third'] })).toEqual([]);
});

test.each([
  [{ qos: 1, 'no-local': false }, false],
  [{ qos: 1, id: 7 }, true],
  [{ qos: 1, 'retain-as-published': true }, true],
  [undefined, true],
])('a subscription with the options %j is bound without them, which is a loss: %s', (options, losesOptions) => {
  const plain = bound('mqtt-subscription-aqos1', 'a');
  const args = { 'x-binding-key': 'a', 'x-mqtt-subscription-opts': options };
  expect(portableBinding({ ...plain, arguments: args })).toEqual({ ...plain, losesOptions });
});

test.each([
  ['4.3.6', { 'x-binding-key': 'a' }, true],
  ['4.3.6', { 'x-binding-key': 'a', 'x-mqtt-subscription-opts': { qos: 1 } }, false],
  ['4.3.6', {}, false],
  ['4.0.9', { 'x-binding-key': 'a' }, false],
])('on a target of %s, the binding of a session with %j blocks: %s', (version, args, blocks) => {
  const name = 'mqtt-subscription-aqos1';
  const having = (more: object) => ({
    ...{ version, exchanges: [{ name: 'events', vhost: 'shop', type: 'topic', durable: true }], queues: [queue(name)] },
    bindings: [{ ...bound(name, 'a'), arguments: more }],
  });
  const found = definitionVerdicts(judged(side(having({})), side(having(args)))).filter(
    ({ level }) => level === 'blocker',
  );
  expect(found).toMatchObject(blocks ? [{ check: 'mqtt', advice: expect.stringMatching(/delete_queue.*aqos1/) }] : []);
});

test.each([
  [{}, []],
  [{ maxLength: 4 }, ['blocker']],
  [{ maxLength: 4, refuses: true }, []],
  [{ deliveryLimit: 1 }, ['blocker']],
  [{ expires: 60_000 }, ['blocker']],
  [{ expires: 60_000, counts: { messages: 0 } }, ['warning']],
  [{ expires: 3_600_000 }, ['warning']],
  [{ messageTtl: 1000 }, ['warning']],
  [{ definition: { auto_delete: true } }, ['warning']],
  [{ definition: { exclusive: true } }, ['warning']],
])('closing the target is judged for a queue of its own with %j', (facts, levels) => {
  const unlimited = { maxLength: Infinity, maxBytes: Infinity, expires: Infinity, messageTtl: Infinity };
  const queues = [{ ...queue('invoices', 5), ...unlimited, deadLetters: {}, ...facts }];
  const levelsOf = (more: object) =>
    targetRisks(judged(side({}), side({ queues, ...more })), 2).map(({ level }) => level);
  expect(levelsOf({})).toEqual(levels);
  expect(levelsOf({ isClosed: true })).toEqual([]);
});

test('the way back blocks if it locks out applications that the first move did not bring', () => {
  const found = (more: object) => {
    const record = { role: 'source', opened: true, closed: { since: 0 }, peers: ['rabbit@green'], ...more };
    return lockedOutForGood(judged(side({}), withRecord(side({}), record as unknown as MoveRecord, ['rabbit@green'])));
  };
  expect(found({ targetServed: true })).toMatchObject([{ level: 'blocker', override: 'target-clients' }]);
  expect(found({})).toEqual([]);
  expect(found({ targetServed: true, peers: ['rabbit@third'] })).toEqual([]);
});

test('finds the host of each URI that names the virtual host', async () => {
  const hosts = (uri: unknown, vhost: string) =>
    hostsEntering({ component: 'shovel', value: { 'src-uri': uri } }, vhost);
  expect(hosts(['amqp://', 'amqp://MQ1:5672', 'amqp://mq2/other'], '/')).toEqual(['', 'mq1']);
  expect(hosts('amqp://u:p@mq1?hostname=vhost:shop', 'shop')).toEqual(['mq1']);
  const host = fc.constantFrom('', 'mq1.example.com', '[::1]');
  const port = fc.constantFrom('', ':5671');
  const property = fc.property(fc.string(), host, port, fc.string({ minLength: 1 }), (password, name, at, vhost) => {
    const uri = `amqps://app:${encodeURIComponent(password)}@${name}${at}/${encodeURIComponent(vhost)}?heartbeat=5`;
    expect([hosts(uri, vhost), hosts(uri, `${vhost}x`)]).toEqual([[name], []]);
  });
  await fc.assert(property, seeded(300));
});

const userBlockers = (user: object, target: object) =>
  definitionVerdicts(
    judged(side({ users: [{ name: 'app', ...user }], permissions: [{ user: 'app' }] }), side(target)),
  ).filter(({ check, level }) => check === 'users' && level === 'blocker');

test.each([
  ['one', 'one', 0],
  ['one', 'two', 1],
  [undefined, undefined, 1],
])('a user with the hash %s and a namesake with %s give %i blockers', (ours, theirs, count) => {
  const users = [{ name: 'app', password_hash: theirs }];
  expect(userBlockers({ password_hash: ours }, { users })).toHaveLength(count);
});

test('a password that the target cannot check blocks the move', () => {
  const user = { password_hash: 'one', hashing_algorithm: 'rabbit_password_hashing_pbkdf2_sha256' };
  expect(userBlockers(user, { version: '4.2.5' })).toMatchObject([{ problem: expect.stringContaining('PBKDF2') }]);
  expect(userBlockers(user, { version: '4.4.2' })).toEqual([]);
});
