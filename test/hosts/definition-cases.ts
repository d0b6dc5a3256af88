import type { Fields, ObjectKind } from '../../src/api/definitions.ts';
import { policyKeys, queueArguments } from '../../src/versions/refusals/accepted-keys.ts';

/** A kind of object, and the fields in which it differs from a valid one. */
export type Case = readonly [ObjectKind, Fields];

const lasting = { durable: true, auto_delete: false, arguments: {} };
const anyPolicy = { pattern: '^none$', priority: 0, 'apply-to': 'queues', definition: { expires: 1000 } };

/** Returns the object of a case, under a name that no other case uses. */
export function objectOf([kind, fields]: Case, vhost: string, name: string): Fields {
  const valid: Partial<Record<ObjectKind, Fields>> = {
    users: { name, password_hash: '', tags: '' },
    vhosts: { name },
    permissions: { vhost, user: 'ops', configure: '.*', write: '.*', read: '.*' },
    topic_permissions: { vhost, user: 'ops', exchange: 'amq.topic', write: '.*', read: '.*' },
    parameters: { vhost, name, value: {} },
    policies: { vhost, name, ...anyPolicy },
    exchanges: { vhost, name, type: 'direct', ...lasting },
    queues: { vhost, name, ...lasting },
    bindings: {
      vhost,
      source: 'amq.direct',
      destination: 'amq.topic',
      destination_type: 'exchange',
      routing_key: name,
      arguments: {},
    },
  };
  return { ...valid[kind], ...fields };
}

const policy = (definition: Fields): Case => ['policies', { definition }];
const operatorPolicy = (definition: Fields): Case => [
  'parameters',
  { component: 'operator_policy', value: { ...anyPolicy, definition } },
];
const queue = (args: Fields, fields: Fields = {}): Case => ['queues', { arguments: args, ...fields }];

/** At least one case for each rule of the table, and for each kind of reference. */
export const ruleCases: readonly Case[] = [
  ['users', { tags: ['monitoring'] }],
  ['users', { tags: undefined }],
  ['users', { limits: { 'max-conections': 5 } }],
  ['vhosts', { metadata: { default_queue_type: 'none' } }],
  ['permissions', { user: 'absent' }],
  ['permissions', { read: '*' }],
  ['parameters', { component: 'shovel' }],
  ['parameters', { component: 'vhost-limits', name: 'limits', value: { 'max-queues': '5' } }],
  ['topic_permissions', { exchange: 'absent' }],
  ['bindings', { source: 'amq.headers', arguments: { 'x-match': 'some' } }],
  ['policies', { 'apply-to': 'streams' }],
  policy({ 'ha-mode': 'all' }),
  policy({ 'ha-mode': 'exactly' }),
  policy({ 'max-lenght': 1 }),
  policy({ 'delivery-limit': -1 }),
  policy({ 'delayed-retry-type': 'all' }),
  policy({ 'queue-master-locator': 'min-masters' }),
  operatorPolicy({ overflow: 'drop-head' }),
  ['exchanges', { type: 'x-absent' }],
  ['exchanges', { name: 'inner', internal: true }],
  ['bindings', { source: 'inner' }],
  ['bindings', { source: 'absent' }],
  ['bindings', { source: 'amq.topic', destination: 'amq.direct', routing_key: '#.a.#.b#' }],
  ['bindings', { source: 'amq.topic', destination: 'amq.direct', routing_key: '#.a.#.b.#' }],
  ['queues', { name: 'amq.mine' }],
  ['queues', { vhost: 'absent' }],
  ['queues', { durable: undefined }],
  ['queues', { durable: false }],
  queue({ 'x-queue-type': 'none' }),
  queue({ 'x-queue-type': 'quorum' }, { auto_delete: true }),
  queue({ 'x-message-ttl': '5' }),
  queue({ 'x-delivery-limit': 5 }),
  queue({ 'x-queue-type': 'stream', 'x-stream-filter-size-bytes': 2 }),
  ...[4095, 4096].flatMap((size) => [
    queue({ 'x-queue-type': 'stream', 'x-stream-max-segment-size-bytes': size }),
    policy({ 'stream-max-segment-size-bytes': size }),
  ]),
  queue({ 'x-queue-type': 'quorum', 'x-member-placement-tag': '' }),
  queue({ 'x-queue-version': 1 }),
  queue({ 'x-queue-master-locator': 'min-masters' }),
];

const samples = [600_000, 20, 2, 'client-local', '7D', 'all', 'always', 'manual', 'drop-head', 'lazy', 'at-most-once'];
const unchecked: Fields = { 'queue-master-locator': 'client-local', 'single-active-consumer': true };
const validValue = (key: string, rule?: { accepts(value: unknown): boolean }) =>
  rule === undefined ? (unchecked[key.replace(/^x-/, '')] ?? 2) : samples.find(rule.accepts);

/** Every policy key and queue argument, in every place, with a valid and an invalid value. */
export const keyCases: readonly Case[] = [
  ...[...policyKeys].flatMap(([key, { value }]) => {
    const mode = key.startsWith('ha-') && { 'ha-mode': 'all' };
    const valid = { ...mode, [key]: validValue(key, value) };
    return [policy(valid), operatorPolicy(valid), ...(value ? [policy({ ...mode, [key]: -1.5 })] : [])];
  }),
  ...[...queueArguments].flatMap(([key, { value, types }]) => [
    ...['classic', 'quorum', 'stream'].map((type) => queue({ 'x-queue-type': type, [key]: validValue(key, value) })),
    ...(value ? [queue({ 'x-queue-type': types?.[0] ?? 'quorum', [key]: -1.5 })] : []),
  ]),
];

const here = 'amqp:///refusals';
const shovel = (value: Fields): Case => [
  'parameters',
  { component: 'shovel', value: { 'src-uri': here, 'dest-uri': here, 'src-queue': 'from', ...value } },
];
const upstream = (value: Fields): Case => [
  'parameters',
  { component: 'federation-upstream', value: { uri: here, ...value } },
];

/** These need the shovel and federation plugins. No policy uses the upstreams, so they never connect. */
export const linkCases: readonly Case[] = [
  ...[{}, { 'src-uri': undefined }, { 'src-uri': [here] }, { 'src-queue': undefined }, { 'src-exchange': 'x' }].map(
    shovel,
  ),
  ...[{ 'dest-queue': 'q', 'dest-exchange': 'x' }, { 'ack-mode': 'never' }, { 'src-qeue': 'q' }].map(shovel),
  ...[{ 'src-delete-after': '5' }, { 'src-delete-after': 5, 'ack-mode': 'no-ack' }, { 'reconnect-delay': '5' }].map(
    shovel,
  ),
  ...[
    { 'src-predeclared': true },
    { 'src-queue-args': {} },
    { 'src-consumer-args': {} },
    { 'dest-protocol': 'mqtt' },
  ].map(shovel),
  ...[{ delivery_mode: 2 }, { colour: 'red' }].map((value) => shovel({ 'dest-publish-properties': value })),
  shovel({ 'src-protocol': 'amqp10' }),
  ...[undefined, 5, 'localhost', 'http://localhost', 'amqp://', 'amqp://localhost/a/b', 'amqp://localhost:port'].map(
    (uri) => upstream({ uri }),
  ),
  ...['amqp://u:p@localhost:5672/%2F?heartbeat=5', 'amqp://[::1]/', 'amqp://localhost//'].map((uri) =>
    upstream({ uri }),
  ),
  ...[{ 'max-hops': '1' }, { 'trust-user-id': 'yes' }, { 'ha-policy': 'all' }, { 'queue-type': 'quorum' }].map(
    upstream,
  ),
  ...[
    { 'channel-use-mode': 'single' },
    { 'resource-cleanup-mode': 'never', 'consumer-tag': 't', 'bind-nowait': true },
  ].map(upstream),
  ...[[{ upstream: 'a' }], [{}], { upstream: 'a' }].map(
    (value): Case => ['parameters', { component: 'federation-upstream-set', value }],
  ),
];
