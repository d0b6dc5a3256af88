import { describe, expect, it } from 'vitest';
import type { Queue } from '../../src/api/queues.ts';
import { withSettingsFile } from '../../src/checks/preflight/advised-settings.ts';
import { withPrefetchWays } from '../../src/checks/preflight/global-prefetch.ts';
import { toStored } from '../../src/checks/preflight/verdict.ts';
import plan from '../../src/commands/migrate-queues/plan.ts';
import { Unavailable } from '../../src/errors.ts';
import type { RoutingExchange } from '../../src/queues/rules/routes.ts';
import type { Selection } from '../../src/run-options/migration.ts';
import { withChoices } from '../../src/runs/migration/plan/choices.ts';
import { planFromSurvey } from '../../src/runs/migration/plan/migration-plan.ts';
import { migrationText } from '../../src/runs/migration/plan/report.ts';
import { measureSpeed, referenceSpeed } from '../../src/runs/migration/plan/speed.ts';
import { type MigrationSurvey, parseSettings, type VhostSurvey } from '../../src/runs/migration/plan/survey.ts';
import { fakeApi, instanceOf } from './fakes.ts';

const orders: Queue = { name: 'orders', durable: true, messages: 10, message_bytes: 1000 };
const node = {
  name: 'rabbit@mq1',
  enabled_plugins: ['rabbitmq_shovel', 'rabbitmq_federation'],
  disk_free: 1e9,
  disk_free_limit: 0,
  mem_used: 0,
  mem_limit: 1e9,
};

function planned(vhost: Partial<VhostSurvey> = {}, cluster: Partial<MigrationSurvey> = {}, selection: Selection = {}) {
  const shop: VhostSurvey = {
    ...{ name: 'shop', defaultQueueType: undefined, queues: [orders, { ...orders, name: 'other' }] },
    policies: [{ name: 'ha', pattern: '^orders', definition: { 'ha-mode': 'all' } }],
    permissions: [{ user: 'ops', configure: '.*', write: '.*', read: '.*' }],
    ...{ operatorPolicies: [], limits: {}, connections: [], channels: [], consumers: [], routes: new Map() },
    ...vhost,
  };
  const survey = {
    ...{ cluster: 'prod', version: '3.13.7', user: 'ops', hasStatistics: true, nodes: [node, node, node] },
    ...{ settings: [], disabledFlags: [], vhostNames: ['shop', 'taken'], vhosts: [shop] },
  };
  return planFromSurvey({ ...survey, ...cluster }, selection, referenceSpeed);
}
const withArguments = (args: Queue['arguments'] = {}) => ({ queues: [{ ...orders, arguments: args }] });

const relaxed = (relaxedCheck = true) => ({ settings: [{ node: node.name, relaxedCheck }] });

it.each(['shop', '/'])('the advice to measure keeps the selection in %s', (vhost) => {
  const text = migrationText({ ...planned(), selection: { vhost, pattern: 'orders' } });
  expect(text).toContain(`migrate-queues plan -p ${vhost} --pattern orders --measure\n`);
});

it('a healthy cluster passes every check, and the text says which speed it uses', () => {
  expect(planned({}, relaxed()).verdicts.filter(({ level }) => level !== 'ok')).toEqual([]);
  expect(migrationText(planned())).toMatch(/orders \(mirrored, 10 messages.*reference speed.*migrate-queues run/s);
});

it.each<[string, ...Parameters<typeof planned>]>([
  ['conversion', withArguments({ 'x-max-priority': 5 })],
  ['limits', withArguments({ 'x-max-length': 9 })],
  ['limits', withArguments({ 'x-max-length-bytes': 2000 }), { version: '4.3.6' }],
  [
    'limits',
    {
      queues: [orders, { name: 'retry', auto_delete: true, messages: 1, arguments: { 'x-dead-letter-exchange': '' } }],
    },
  ],
  ['limits', { limits: { 'max-connections': 0 } }],
  ['queues', { queues: [{ ...orders, state: 'down' }] }],
  ['access', { permissions: [] }],
  ['access', { connections: [{ name: 'a -> b', user: 'ops' }] }],
  ['access', { linksWithOwnLogin: [{ name: 'theirs' }], connections: [{ name: '<rabbit@mq1.1.2.0>', user: 'ops' }] }],
  ['access', {}, {}, { vhost: 'shop', into: 'taken' }],
  [
    'clients',
    {
      channels: [{ name: 'c', global_prefetch_count: 5 }],
      consumers: [{ queue: { name: 'orders' }, channel_details: { name: 'c' } }],
    },
  ],
  ['nodes', {}, { nodes: [{ ...node, mem_alarm: true }] }],
  ['plugins', {}, { nodes: [{ ...node, enabled_plugins: ['rabbitmq_management'] }] }],
  ['disk', {}, { nodes: [{ ...node, disk_free: 4000 }] }],
  ['memory', {}, { version: '3.8.9', nodes: [{ ...node, mem_limit: 2000 }] }],
  ['flags', {}, { disabledFlags: ['quorum_queue'] }],
  ['authorisation', {}, { settings: [{ node: 'rabbit@mq1', externalAuthorisation: ['rabbit_auth_backend_ldap'] }] }],
  ['selection', {}, {}, { policy: 'misspelt' }],
])('the check %s blocks (%#)', (check, ...given) => {
  expect(planned(...given).verdicts.filter(({ level }) => level === 'blocker')).toMatchObject([{ check }]);
});

const delay = (ms: number, exchange: string) => ({
  'x-message-ttl': ms,
  'x-expires': 2 * ms,
  'x-dead-letter-exchange': exchange,
  'x-dead-letter-routing-key': 'orders',
});

it.each<[string, object, number | undefined, boolean, string, boolean]>([
  ['a delay through the default exchange', delay(1e7, ''), undefined, false, 'stays', true],
  ['a long delay through a binding', delay(1e6, 'x'), undefined, false, 'stays', false],
  ['a busy delay through a binding', delay(2000, 'x'), undefined, false, 'stays', true],
  ['a short delay to another queue', delay(2000, 'elsewhere'), undefined, false, 'stays', false],
  ['a reply queue', { 'x-expires': 300_000 }, undefined, true, 'stays', true],
  ['a long lease without a consumer', {}, 1e8, false, 'stays', false],
  ['a short lease with a consumer', {}, 1000, true, 'stays', true],
  ['a long lease with a consumer', {}, 1_800_000, true, 'converted', false],
])('%s is no blocker', (_, args, expires, isConsumed, outcome, isHeld) => {
  const bindings = [{ destination: 'orders', destination_type: 'queue' }];
  const { vhosts, verdicts } = planned(
    {
      queues: [orders, { ...orders, name: 'other', arguments: { ...args } }],
      policies: expires === undefined ? [] : [{ name: 'lease', pattern: 'other', definition: { expires } }],
      consumers: isConsumed ? [{ queue: { name: 'other' } }] : [],
      routes: new Map([['x', { type: 'fanout', bindings }]]),
    },
    { settings: [{ node: 'rabbit@mq1', relaxedCheck: true }] },
  );
  expect(verdicts.filter(({ level }) => level === 'blocker')).toEqual([]);
  expect(vhosts).toMatchObject([{ queues: [{}, { outcome }], kept: isHeld ? [{ name: 'other' }] : [] }]);
});

it("warns about a connection inside a node with rabbitctl's login that no parameter explains", () => {
  const { verdicts } = planned({ connections: [{ name: '<rabbit@mq1.1.2.0>', user: 'ops' }] }, relaxed());
  expect(verdicts.filter(({ level }) => level !== 'ok')).toMatchObject([{ check: 'access', level: 'warning' }]);
});

it.each([{ pattern: '^ord' }, { policy: 'ha' }])(
  '%j selects one queue, so the default queue type stays',
  (selection) => {
    expect(planned({}, {}, selection).vhosts).toMatchObject([
      { queues: [{ name: 'orders' }], setsDefaultQueueType: undefined },
    ]);
  },
);

it.each([
  ['3.8.9', 'new', 'refused', 'upgrade first'],
  ['3.10.8', undefined, 'refused', 'new virtual host'],
  ['3.10.8', 'new', 'accepted', 'new virtual host'],
  ['3.13.7', undefined, 'accepted', 'in place'],
])('on %s with --into %s a client without a type is %s: %s', (version, into, outcome, way) => {
  expect(planned({}, { version }, { into }).vhosts[0]?.clients).toContainEqual(
    expect.objectContaining({ declaration: 'no type', outcome, way }),
  );
});

it.each([
  ['[{rabbit_auth_backend_ldap,rabbit_auth_backend_internal}]', []],
  ['[rabbit_auth_backend_internal,rabbit_auth_backend_oauth2]', ['rabbit_auth_backend_oauth2']],
])('of %s, these authorise externally: %j', (backends, expected) => {
  expect(parseSettings('n', `[{rabbit,[{auth_backends,${backends}}]}]`).externalAuthorisation).toEqual(expected);
});

it('a failed measurement deletes its virtual host', async () => {
  const seen: string[] = [];
  const request = async (method: string, path: string) => {
    seen.push(`${method} ${path}`);
    if (path.startsWith('parameters')) throw new Unavailable('lost');
    return {};
  };
  await expect(measureSpeed({ ...fakeApi({}), request }, new AbortController().signal)).rejects.toThrow('lost');
  expect(seen.at(-1)).toBe(seen[0]?.replace('PUT', 'DELETE'));
});

it.each([{ into: 'new' }, { vhost: 'shop', into: 'shop' }])('refuses %j', (flags) => {
  expect(() => instanceOf(plan, { flags }).validate()).toThrow('--into needs');
});

it('sees a plugin that runs but is not in the statistics yet', () => {
  const environment =
    '[{rabbit,[{auth_backends,[rabbit_auth_backend_internal]}]},{rabbitmq_shovel,[{defaults,[{prefetch_count,1000}]}]}]';
  const nodes = [{ ...node, enabled_plugins: ['rabbitmq_management'] }];
  const { verdicts } = planned({}, { nodes, settings: [parseSettings(node.name, environment)] });
  expect(verdicts.filter(({ level }) => level === 'blocker')).toEqual([]);
});

it.each([
  ['blocker', [parseSettings(node.name, '[{rabbit,[{auth_backends,[rabbit_auth_backend_internal]}]}]')]],
  ['warning', []],
])('does not pass the plugins of a node without statistics: %s', (level, settings) => {
  const { verdicts } = planned({}, { nodes: [{ name: node.name }], settings });
  expect(verdicts.map(toStored).filter(({ message }) => message.includes('rabbitmq_shovel'))).toMatchObject([
    { level },
  ]);
});

it('refuses --skip-federation in place, and needs no federation plugin with it', () => {
  expect(() => instanceOf(plan, { flags: { 'skip-federation': true } }).validate()).toThrow('needs --into');
  const nodes = [{ ...node, enabled_plugins: ['rabbitmq_shovel'] }];
  expect(migrationText(planned({}, { nodes }, { into: 'new', 'skip-federation': true }))).toMatch(
    /To start:\n.*--skip-federation/,
  );
});

it('reports an unknown backlog as unknown, and passes no check that needs it', () => {
  const found = planned({ queues: [{ name: 'orders', durable: true, state: 'down' }] });
  expect(found.vhosts).toMatchObject([{ messages: null, bytes: null, diskBytes: null, queues: [{ messages: null }] }]);
  expect(migrationText(found)).toContain('orders (mirrored, an unknown number of messages, size unknown)');
  for (const check of ['disk', 'memory', 'limits'])
    expect(found.verdicts.map(toStored).filter((verdict) => verdict.check === check)).toMatchObject([
      { message: expect.stringContaining('not checked') },
    ]);
});

const bound = (type: string, routing_key: string, destination = 'dead', destination_type = 'queue') => ({
  type,
  bindings: [{ routing_key, destination, destination_type }],
});

it.each<[string, boolean, Record<string, RoutingExchange>, Queue['arguments']?]>([
  ['a direct exchange', true, { dlx: bound('direct', 'order.new') }],
  ['a topic exchange', true, { dlx: bound('topic', 'order.*') }],
  [
    'a direct exchange behind a fanout',
    true,
    { dlx: bound('fanout', '', 'next', 'exchange'), next: bound('direct', 'order.new') },
  ],
  ['a retry queue', true, { dlx: bound('fanout', '', 'retry') }],
  ['the default exchange', true, {}, { 'x-dead-letter-exchange': '' }],
  ['a fixed key', false, { dlx: bound('direct', 'x') }, { 'x-dead-letter-routing-key': 'x' }],
  ['a fanout', false, { dlx: bound('fanout', 'x') }],
  ['a binding for all keys', false, { dlx: bound('topic', '#') }],
  ["a binding for the queue's name", false, { dlx: bound('direct', 'orders') }],
  ['an alternate exchange', false, { dlx: { ...bound('direct', 'x'), alternate: 'rest' }, rest: bound('fanout', '') }],
])('dead letters through %s block federation: %s', (_, blocks, exchanges, args = {}) => {
  const vhost = {
    queues: [
      { ...orders, arguments: { 'x-dead-letter-exchange': 'dlx', ...args } },
      { ...orders, name: 'retry', arguments: { 'x-dead-letter-exchange': 'in' } },
    ],
    routes: new Map(Object.entries({ in: bound('topic', 'order.*', 'orders'), ...exchanges })),
  };
  const routing = (selection: Selection) =>
    planned(vhost, {}, selection)
      .verdicts.map(toStored)
      .filter(({ check }) => check === 'routing');
  const naming = (level: string) => ({ level, message: expect.stringContaining(': orders') });
  expect(routing({ into: 'new' })).toMatchObject([...(blocks ? [naming('blocker')] : []), naming('warning')]);
  expect([...routing({ into: 'new', 'skip-federation': true }), ...routing({})]).toMatchObject([
    { level: 'ok' },
    { level: 'ok' },
  ]);
});

it('warns first of clients that will be refused, with the commands', () => {
  const settings = [{ node: 'rabbit@mq1', relaxedCheck: false }];
  const globalPrefetch = { logged: ['rabbit@mq1'], unread: [] };
  const { verdicts } = planned({}, { nodes: [node], settings, globalPrefetch }, { policy: 'ha' });
  const [prefetch, untyped] = withSettingsFile(withPrefetchWays(verdicts)).map(toStored);
  expect(prefetch?.message).toMatch(/error 540.*Keep it.*Deny it.*global_qos = false' > (\S+)\n.*--put \1$/s);
  expect(untyped?.message).not.toContain('global_qos');
  expect(untyped?.message).toContain('will get error 406');
});

it.each([
  ['3.13.7', [{ name: 'c', global_prefetch_count: 4 }], [], 0, true],
  ['3.13.7', [], ['rabbit@mq1'], 0, false],
  ['4.2.5', [], ['rabbit@mq1'], 0, true],
  ['4.2.5', [], ['rabbit@mq1'], 10, false],
  ['4.2.5', [], [], 0, false],
])('global prefetch on %s blocks until its queue is kept classic (%#)', (version, channels, logged, count, blocks) => {
  const consumer = { queue: orders, channel_details: { name: 'c' }, ack_required: true, prefetch_count: count };
  const given = [
    { channels, consumers: [consumer] },
    { version, globalPrefetch: { logged, unread: [] } },
  ] as const;
  expect(blockersOf(...given)).toEqual(blocks ? [expect.stringMatching(/global prefetch.*: orders$/)] : []);
  expect(blockersOf(...given, { 'keep-classic': '^orders$' })).toEqual([]);
  expect(planned(...given, { 'keep-classic': '^orders$' }).vhosts[0]?.queues).toMatchObject([{ name: 'other' }]);
});

const manyQueues = (count: number) =>
  Array.from({ length: count }, (_, index) => ({ ...orders, name: `q${index}`, messages: index }));
const blockersOf = (...given: Parameters<typeof planned>) =>
  planned(...given)
    .verdicts.filter(({ level }) => level === 'blocker')
    .map((verdict) => toStored(verdict).message);

it('the text of a large plan has totals and the longest queues', () => {
  const { survey, vhosts } = planned({ queues: manyQueues(25) }, { version: '4.0.5' });
  const textOf = (count: number) => {
    const copies = Array.from({ length: count }, (_, index) =>
      survey.vhosts.map((vhost) => ({ ...vhost, name: `v${index}` })),
    );
    return migrationText(planFromSurvey({ ...survey, vhosts: copies.flat() }, {}, referenceSpeed));
  };
  expect(vhosts[0]?.queues).toHaveLength(25);
  expect(textOf(1)).toMatch(/25 queues \(300 messages.*q24 \(classic.*and 15 more.*delivery-limit/s);
  expect(textOf(30)).toMatch(/converts 750 of.*also applies in 29 other virtual hosts/s);
  for (const count of [1, 30]) expect(textOf(count).split('\n').length).toBeLessThan(80);
});

it('the prediction grows with queues, connections and the round trip', () => {
  const seconds = (vhost: Partial<VhostSurvey>, roundTripSeconds = 0) =>
    Number(planFromSurvey(planned(vhost).survey, {}, { ...referenceSpeed, roundTripSeconds }).vhosts[0]?.seconds);
  const connections = Array.from({ length: 6000 }, () => ({ user: 'app' }));
  for (const vhost of [{ queues: manyQueues(200) }, { connections }]) {
    expect(seconds(vhost)).toBeGreaterThan(2 * seconds({}));
    expect(seconds(vhost, 0.08)).toBeGreaterThan(seconds(vhost) + 10);
  }
});

it('blocks if the bindings would make the record too large for the broker', () => {
  const bindings = Array(30_000).fill(bound('direct', 'k'.repeat(250), 'orders').bindings[0]);
  const routes = new Map([['in', { type: 'direct', bindings }]]);
  expect(blockersOf({ routes })).toEqual([expect.stringContaining('2 or more runs with --pattern')]);
  const raised =
    '[{rabbit,[{auth_backends,[rabbit_auth_backend_internal]}]},{rabbitmq_management,[{max_http_body_size,20000000}]}]';
  expect(blockersOf({ routes }, { settings: [parseSettings(node.name, raised)] })).toEqual([]);
});

it.each([
  ['provider', '.*', { 'ha-mode': 'all', 'queue-version': 2 }, undefined, []],
  ['provider', '.*', { 'max-length': 50 }, 'new', []],
  ['own', '^orders', { 'max-length': 50 }, undefined, []],
  ['own', '.*', { 'max-length': 50 }, undefined, ['from the holding queues: own']],
  ['own', '^orders', { 'ha-mode': 'all', 'max-length': 50 }, undefined, ['need a copy of: own']],
  ['own', '^orders', { 'max-length': 50 }, 'new', ['does not give these to new: own']],
])(
  'the read-only operator policy %s for %s with %j and --into %s blocks: %j',
  (name, pattern, definition, into, texts) => {
    const environment =
      '[{rabbit,[{auth_backends,[rabbit_auth_backend_internal]},{default_policies,[{operator,[{<<"provider">>,[]}]}]}]}]';
    const cluster = { hasReadOnlyOperatorPolicies: true, settings: [parseSettings(node.name, environment)] };
    const vhost = { operatorPolicies: [{ name, pattern, definition }] };
    expect(blockersOf(vhost, cluster, { into })).toEqual(texts.map((text) => expect.stringContaining(text)));
    expect(blockersOf(vhost, {}, { into })).toEqual([]);
  },
);

it.each<[boolean, string | undefined, Selection, string | undefined, string]>([
  [true, undefined, {}, 'classic', 'classic'],
  [true, 'classic', {}, undefined, 'classic'],
  [true, 'quorum', {}, undefined, 'quorum'],
  [true, undefined, { into: 'new' }, 'classic', 'classic'],
  [true, 'quorum', { into: 'new' }, 'quorum', 'quorum'],
  [true, undefined, { 'default-queue-type': 'quorum' }, 'quorum', 'quorum'],
  [true, undefined, { 'default-queue-type': 'quorum', policy: 'ha' }, 'classic', 'classic'],
  [false, undefined, {}, 'quorum', 'quorum'],
  [false, undefined, { 'default-queue-type': 'classic' }, 'classic', 'classic'],
])('relaxed %s, default %s and %j set the type %s', (isOn, defaultQueueType, selection, sets, later) => {
  const unused = { name: 'unused', pattern: '^later', definition: { 'ha-mode': 'all', 'max-length': 5 } };
  const policies = [{ name: 'ha', pattern: '^orders', definition: { 'ha-mode': 'all' } }, unused];
  const found = planned({ defaultQueueType, policies }, relaxed(isOn), selection);
  const text = migrationText(found);
  expect(found.vhosts).toMatchObject([{ setsDefaultQueueType: sets, laterQueueType: later }]);
  expect(text.includes('are classic, and have no replicas')).toBe(later === 'classic');
  expect(text.includes('for queues that are declared afterwards')).toBe(later === 'quorum');
  expect(/Symfony.*Nameko.*MassTransit/s.test(text)).toBe(sets === 'quorum');
  expect(text.includes('FastStream')).toBe(!isOn);
  expect(text.includes('does not become quorum')).toBe('policy' in selection);
});

it.each([
  ['a delay queue', { 'x-expires': 900_000, 'x-dead-letter-exchange': 'in' }],
  ['a reply queue', { 'x-expires': 300_000 }],
])('%s blocks only while the relaxed check is off', (_, args) => {
  const delay = { name: 'delay', durable: true, arguments: args };
  const blockers = (isOn: boolean) =>
    planned({ queues: [orders, delay] }, relaxed(isOn)).verdicts.filter(({ level }) => level === 'blocker');
  expect(blockers(false)).toMatchObject([
    { override: 'refused-clients', settings: [expect.stringContaining('relaxed')] },
  ]);
  expect(blockers(true)).toEqual([]);
});

const limitPolicy = (limit: number) => ({
  name: 'own',
  pattern: '.*',
  priority: 1,
  'apply-to': 'quorum_queues',
  definition: { 'delivery-limit': limit },
});

it.each<[number | undefined, ...Parameters<typeof planned>]>([
  [100_000, {}],
  [100_000, { policies: [{ name: 'all', pattern: '.*', definition: { 'max-length': 50 } }] }, { version: '4.2.5' }],
  [100_000, { policies: [{ ...limitPolicy(0), definition: { 'max-length': 50 } }] }],
  [undefined, {}, { version: '3.12.13' }],
  [undefined, {}, {}, { 'delivery-limit': 'default' }],
  [7, {}, {}, { 'delivery-limit': '7' }],
  [5, { policies: [limitPolicy(5)] }],
  [-1, { policies: [limitPolicy(-1)] }, { version: '4.2.5' }],
  [200_000, { operatorPolicies: [{ name: 'cap', pattern: '.*', definition: { 'delivery-limit': 200_000 } }] }],
])('converted queues get the delivery limit %s (%#)', (limit, ...given) => {
  const queues = planned(...given).vhosts.flatMap((vhost) => vhost.queues);
  expect(queues.map(({ after }) => after.definition['delivery-limit'])).toEqual([limit, limit]);
});

it('a later run reuses the policy of an earlier one, and no existing quorum queue gets it', () => {
  const policies = [{ name: 'ha', pattern: '.*', definition: { 'ha-mode': 'all' } }];
  const queues = [orders, { ...orders, name: 'other' }, { ...orders, name: 'old', type: 'quorum' }];
  const copies = planned({ queues, policies }, relaxed(), { pattern: 'orders' }).vhosts[0]?.copies ?? [];
  expect(copies.map(({ pattern }) => new RegExp(pattern).test('old'))).toEqual([false]);
  const second = planned({ queues, policies: [...policies, ...copies] }, relaxed(), { pattern: 'other' });
  expect([second.vhosts[0]?.copies, second.verdicts.filter(({ level }) => level !== 'ok')]).toEqual([[], []]);
});

it('max-queues blocks nothing, and the advice for max-connections keeps it', () => {
  expect(blockersOf({ limits: { 'max-queues': 2, 'max-connections': 1 } })).toEqual([
    expect.stringContaining(`'{"max-queues":2,"max-connections":2}'`),
  ]);
  expect(migrationText(planned({ limits: { 'max-queues': 2 } }))).toContain('the run lifts that limit');
});

it.each<[string | undefined, string | undefined, string[]]>([
  ['9.2.0', undefined, []],
  ['10.0.0', undefined, ['blocker']],
  ['10.1.4', 'default', []],
  ['10.1.5', undefined, []],
  ['11.2.1', '50', ['blocker']],
  [undefined, undefined, ['warning']],
  [undefined, 'default', []],
])('NServiceBus %s with --delivery-limit %s: %j', (version, limit, levels) => {
  const endpoints = version === undefined ? [] : [{ vhost: 'shop', name: 'orders', version }];
  const queues = [orders, { name: 'nsb.v2.delay-level-00', type: 'quorum' }];
  const { verdicts } = planned({ queues, endpoints }, relaxed(), { 'delivery-limit': limit });
  expect(verdicts.map(({ level }) => level).filter((level) => level !== 'ok')).toEqual(levels);
});

const offersOf = ({ verdicts }: ReturnType<typeof planned>) =>
  withChoices(verdicts, { vhostQueueTypes: ['shop=classic', 'mail=quorum'] }, (flags) => JSON.stringify(flags))
    .filter(({ level }) => level !== 'ok')
    .map((verdict) => `${verdict.level}: ${toStored(verdict).message}`)
    .join('\n');

describe('a queue with x-expires', () => {
  const reply = { ...orders, name: 'reply', arguments: { 'x-expires': 120_000 } };
  const consumers = [{ queue: { name: 'reply' }, channel_details: { user: 'mesh' } }];
  const quorum = { 'default-queue-type': ['classic', 'shop=quorum'] };

  it.each([[[reply]], [[orders, reply]]])('and a consumer stays classic, and the plan offers the way out', (queues) => {
    expect(offersOf(planned({ queues, consumers }, relaxed()))).toMatch(
      /^warning: the application of user mesh uses queues with x-expires.*The application is down whenever.*reply in shop.*\["mail=quorum","shop=quorum"\]/s,
    );
  });

  it.each([120_000, 1000])('of %i and a consumer is converted under the default quorum', (lease) => {
    const queues = [orders, { ...reply, arguments: { 'x-expires': lease } }];
    const found = planned({ queues, consumers }, relaxed(), quorum);
    expect(found.vhosts).toMatchObject([{ queues: [{}, { outcome: 'converted' }], setsDefaultQueueType: 'quorum' }]);
    expect(offersOf(found)).not.toMatch(/blocker|is down/);
  });

  it.each([
    [reply, [], {}, 'warning'],
    [{ ...reply, arguments: delay(1e6, 'x') }, consumers, {}, 'warning'],
    [reply, [], { promisesQuorum: true }, 'blocker'],
  ])('without a consumer, or with a delay, keeps the default classic', (queue, own, more, level) => {
    const found = planned({ queues: [orders, queue], consumers: own }, relaxed(), { ...quorum, ...more });
    expect(found.vhosts).toMatchObject([{ queues: [{}, { outcome: 'stays' }], laterQueueType: 'classic' }]);
    expect(offersOf(found)).toMatch(
      new RegExp(`${level}: in shop, the default queue type does not become quorum.*: reply`),
    );
  });

  it('a misspelt virtual host blocks', () => {
    expect(offersOf(planned({}, relaxed(), { 'default-queue-type': ['shpo=quorum'] }))).toMatch(/^blocker.*shpo/);
  });
});

describe('dead letters', () => {
  const keys = { 'dead-letter-strategy': 'at-least-once', overflow: 'reject-publish' };
  const ha = { name: 'ha', pattern: '', priority: 10, definition: { 'ha-mode': 'all' } };
  const dead = { ...ha, definition: { ...ha.definition, 'dead-letter-exchange': 'dlx' } };
  const safe = { name: 'safe', pattern: '^orders', 'apply-to': 'quorum_queues', priority: 20, definition: keys };
  const routes = new Map([
    ['dlx', { type: 'fanout', bindings: [{ destination: 'other', destination_type: 'queue' }] }],
  ]);
  const option = { 'dead-letter-strategy': 'at-least-once' };
  const policiesAfter = ({ vhosts }: ReturnType<typeof planned>) =>
    vhosts[0]?.queues.map(({ after }) => after.definition);

  it.each<[string, RegExp, ...Parameters<typeof planned>]>([
    [
      'the plan offers the option',
      /^warning.*orders in shop, other in shop.*refuses publishers.*"at-least-once"}$/s,
      { policies: [dead] },
    ],
    [
      'a policy that lacks the exchange blocks',
      /^blocker.*update_policy -p shop --set 'dead-letter-exchange="dlx"' safe/s,
      { policies: [dead, safe] },
    ],
    [
      'an outranked strategy is named',
      /the copy of ha outranks this policy/,
      { policies: [dead, { ...safe, priority: 0 }] },
    ],
    ['the option leaves no warning', /^$/, { policies: [dead] }, {}, option],
    ['an old version blocks', /blocker.*from 3.12 on/, { policies: [dead] }, { version: '3.11.28' }, option],
    ['a missing exchange is named', /pile up in: orders/, { policies: [dead], routes: new Map() }, {}, option],
    [
      'a limit is named',
      /will refuse publishers.*: orders$/,
      { policies: [dead], ...withArguments({ 'x-max-length': 99 }) },
      {},
      option,
    ],
    [
      'an operator policy can prevail',
      /can still lose/,
      { policies: [dead], operatorPolicies: [{ name: 'cap', pattern: '', definition: { overflow: 'drop-head' } }] },
      {},
      option,
    ],
  ])('%s', (_, text, vhost, cluster, selection) => {
    expect(offersOf(planned({ routes, ...vhost }, { ...relaxed(), ...cluster }, selection))).toMatch(text);
  });

  it('the option reaches only the queues that have an exchange', () => {
    const queues = [
      { ...orders, arguments: { 'x-dead-letter-exchange': 'dlx' } },
      { ...orders, name: 'other' },
    ];
    const limit = { 'delivery-limit': 100_000 };
    expect(policiesAfter(planned({ queues, policies: [ha] }, {}, option))).toEqual([{ ...limit, ...keys }, limit]);
  });

  it('a policy with the exchange has one copy with both keys, which later queues get too', () => {
    expect(planned({ policies: [dead] }, {}, option).vhosts[0]?.copies).toMatchObject([
      { name: 'ha-quorum', pattern: '', definition: { 'dead-letter-exchange': 'dlx', ...keys } },
    ]);
  });
});
