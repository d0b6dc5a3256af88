import { expect, it } from 'vitest';
import { findObstacles } from '../../src/definitions/import-obstacles.ts';
import { parseDefinitions } from '../../src/definitions/read-definitions.ts';
import { type Broker, findNewRefusals, findRefusals, refusalRules } from '../../src/versions/refusals/refusals.ts';
import { type Case, objectOf, ruleCases } from '../hosts/definition-cases.ts';

const refusalsOf = (row: Case, broker: Broker) => findRefusals(row[0], objectOf(row, '/', 'x'), broker);
const effectsOf = (row: Case, broker: Broker) => refusalsOf(row, broker).map(({ effect }) => effect);

it('every rule that predicts an outcome has a case for real brokers', () => {
  const met = ['3.8.9', '4.3.6', '4.4.2'].flatMap((version) =>
    ruleCases.flatMap((row) => refusalsOf(row, { version, exchangeTypes: ['direct'] }).map(({ rule }) => rule)),
  );
  expect(Object.keys(refusalRules).filter((rule) => !met.includes(rule))).toEqual([
    'pbkdf2',
    'queue-type-flag',
    'initial-offset-flag',
    'default-exchange',
    'reply-to-binding',
    'hash-weight',
  ]);
});

it.each([
  ['4.0.5', ['rabbitmq_management'], 'refused'],
  ['4.0.5', ['rabbitmq_message_deduplication'], 'uncertain'],
  ['4.0.5', undefined, 'uncertain'],
  ['5.0.0', ['rabbitmq_management'], 'uncertain'],
])('an unknown policy key on %s with %j is %s', (version, plugins, effect) => {
  expect(effectsOf(['policies', { definition: { novel: 1 } }], { version, plugins })).toEqual([effect]);
});

it('warns of a PBKDF2 hash that the version cannot check', () => {
  const user = {
    name: 'u',
    tags: '',
    password_hash: 'AAAA',
    hashing_algorithm: 'rabbit_password_hashing_pbkdf2_sha256',
  };
  const found = ['4.3.9', '4.4.0'].map((version) => findRefusals('users', user, { version }));
  expect(found).toMatchObject([[{ rule: 'pbkdf2', effect: 'uncertain' }], []]);
});

it.each([
  ['4.3.7', []],
  ['4.3.8', ['refused']],
  ['4.4.0', []],
  ['4.4.1', ['refused']],
])('a segment size below 4096 in a policy of %s gives %j', (version, effects) => {
  expect(effectsOf(['policies', { definition: { 'stream-max-segment-size-bytes': 4095 } }], { version })).toEqual(
    effects,
  );
});

it('x-stream-initial-offset needs a stream, and the feature flag of 4.4', () => {
  const effects = (type: string, disabledFlags: readonly string[]) =>
    effectsOf(['queues', { arguments: { 'x-queue-type': type, 'x-stream-initial-offset': 5 } }], {
      version: '4.4.2',
      disabledFlags,
    });
  expect([effects('stream', []), effects('stream', ['rabbitmq_4.4.0']), effects('quorum', [])]).toEqual([
    [],
    ['skipped'],
    ['refused'],
  ]);
});

it('the state of a deprecated feature overrides the default of the version', () => {
  const effects = (version: string, state: boolean) =>
    effectsOf(['queues', { durable: false }], { version, permitted: new Map([['transient_nonexcl_queues', state]]) });
  expect([effects('4.3.6', true), effects('4.2.0', false)]).toEqual([[], ['skipped']]);
});

it.each(['(?i)^a', 'a++', '\\Q(\\E', '[]()]', '^(?P<n>a)'])('accepts the PCRE pattern %s', (pattern) => {
  expect(effectsOf(['policies', { pattern }], { version: '4.0.5' })).toEqual([]);
});

it('an upgrade brings only the refusals that the old version lacks', () => {
  const policy = { definition: { 'ha-mode': 'all', novel: 1 } };
  expect(findNewRefusals('policies', policy, { version: '3.13.7' }, { version: '4.0.5' })).toMatchObject([
    { rule: 'mirroring' },
  ]);
});

it('a binding to a queue that the server skips is refused', () => {
  const read = (definitions: object) => parseDefinitions(JSON.stringify(definitions), 'file').objects;
  const file = read({
    bindings: [objectOf(['bindings', { destination: 'amq.q', destination_type: 'queue' }], '/', 'k')],
    queues: [objectOf(['queues', {}], '/', 'amq.q')],
  });
  const { refused } = findObstacles(read({ vhosts: [{ name: '/' }] }), file, { version: '4.0.5' });
  expect([...refused]).toMatchObject([{ refusals: [{ problem: 'queue "amq.q" does not exist' }] }]);
});

it.each([
  ['3.8.9', 'quorum', ['refused']],
  ['3.10.8', 'stream', ['skipped']],
  ['3.10.8', 'classic', []],
])('without feature flags, %s treats a %s queue as %j', (version, type, effects) => {
  const broker = { version, disabledFlags: ['quorum_queue', 'stream_queue'] };
  expect(effectsOf(['queues', { arguments: { 'x-queue-type': type } }], broker)).toEqual(effects);
});

it('never quotes a URI', () => {
  const row: Case = ['parameters', { component: 'federation-upstream', value: { uri: 'http://ann:secret@mq' } }];
  const refusals = refusalsOf(row, { version: '4.0.5', plugins: ['rabbitmq_federation'] });
  expect(refusals).toMatchObject([{ rule: 'link-values' }]);
  expect(JSON.stringify(refusals)).not.toContain('secret');
});

it.each([
  ['4.3.6', 'bindings', { source: 'amq.topic' }, 'refused'],
  ['4.3.6', 'bindings', { source: 'amq.direct' }, 'uncertain'],
  ['4.3.6', 'queues', { arguments: { 'x-queue-type': 'classic', 'x-delayed-retry-min': 5 } }, 'refused'],
  ['4.2.5', 'queues', { arguments: { 'x-queue-type': 'classic', 'x-delayed-retry-min': 5 } }, undefined],
  ['4.3.6', 'queues', { arguments: { 'x-queue-type': 'classic', 'x-stream-filter-size-bytes': 32 } }, 'refused'],
  ['4.2.5', 'queues', { arguments: { 'x-queue-type': 'classic', 'x-stream-filter-size-bytes': 32 } }, undefined],
  ['4.2.7', 'queues', { arguments: { 'x-queue-type': 'classic', 'x-stream-filter-size-bytes': 32 } }, 'refused'],
  ['4.0.5', 'queues', { arguments: { 'x-queue-type': 'stream', 'x-stream-filter-size-bytes': -1 } }, 'skipped'],
  ['4.3.6', 'queues', { arguments: { 'x-queue-type': 'stream', 'x-stream-filter-size-bytes': -1 } }, 'refused'],
] as const)('%s judges %s with %j as %s', (version, kind, fields, effect) => {
  const object = { vhost: '/', name: 'q', destination: 'q', destination_type: 'queue', ...fields };
  expect(findRefusals(kind, object, { version })[0]?.effect).toBe(effect);
});
