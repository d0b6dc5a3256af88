import { text } from 'node:stream/consumers';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { rewriteList } from '../../src/api/definitions.ts';
import { listOf } from '../../src/definitions/document.ts';
import { type Transformation, transformDefinitions } from '../../src/definitions/transform.ts';
import { noLimit } from '../../src/queues/quorum/policies.ts';
import { between, inChunks, seeded } from '../helpers/properties.ts';

const queue = (name: string, args = {}, durable = true) => ({
  vhost: '/',
  name,
  durable,
  auto_delete: false,
  arguments: args,
});
const policy = (name: string, definition: object) => ({
  vhost: '/',
  name,
  pattern: `^${name}`,
  'apply-to': 'all',
  priority: 0,
  definition,
});
const quorum = { 'x-queue-type': 'quorum' };
const classic = { 'x-queue-type': 'classic' };
const kept = { 'max-length': 5, 'alternate-exchange': 'rest' };
const exported = {
  rabbit_version: '3.13.7',
  users: [{ name: 'ann', password_hash: 'c2VjcmV0' }],
  vhosts: [{ name: '/' }],
  permissions: [{ user: 'ann', vhost: '/' }],
  topic_permissions: [{ user: 'ann', vhost: '/' }],
  parameters: [
    {
      vhost: '/',
      component: 'operator_policy',
      name: 'op',
      value: { pattern: '^bare', definition: [['ha-mode', 'all']] },
    },
  ],
  policies: [
    policy('orders', { 'ha-mode': 'all', 'queue-mode': 'lazy', ...kept }),
    policy('bare', { 'ha-mode': 'all' }),
  ],
  queues: [queue('orders', { 'x-queue-mode': 'lazy' }), queue('bare', {}, false), queue('plain')],
};

function transform(names: Transformation[], changes = {}, targetVersion?: string) {
  const notes: string[] = [];
  const result = transformDefinitions(
    { ...exported, ...changes },
    { names, targetVersion, note: (line) => notes.push(line) },
  );
  return { result, notes: notes.join('\n') };
}

it.each<[Transformation, object]>([
  ['no_op', {}],
  ['exclude_users', { users: [] }],
  ['exclude_permissions', { permissions: [], topic_permissions: [] }],
  ['exclude_runtime_parameters', { parameters: [] }],
  ['exclude_policies', { policies: [] }],
])('%s changes only %j', (name, changes) => {
  expect(transform([name])).toEqual({ result: { ...exported, ...changes }, notes: '' });
});

it('obfuscate_usernames leaves no name or hash', () => {
  const { result } = transform(['obfuscate_usernames']);
  expect(JSON.stringify(result)).not.toMatch(/ann|c2VjcmV0/);
  expect(result).toMatchObject({
    users: [{ name: 'obfuscated-user-1' }],
    permissions: [{ user: 'obfuscated-user-1' }],
  });
});

it.each<[Transformation, object]>([
  ['strip_cmq_keys_from_policies', { ...kept, 'queue-mode': 'lazy' }],
  ['prepare_for_quorum_queue_migration', kept],
])('%s converts only mirrored queues, and warns of empty policies', (name, definition) => {
  expect(transform([name]).notes).toContain('the definition has no keys: bare in /');
  expect(transform([name, 'drop_empty_policies']).result).toEqual({
    ...exported,
    parameters: [],
    policies: [policy('orders', definition)],
    queues: [queue('orders', quorum), queue('bare', classic, false), queue('plain', classic)],
  });
});

it('warns if a stripped policy still does not apply to its converted queues', () => {
  expect(transform(['strip_cmq_keys_from_policies']).notes).toContain('lose the policy keys max-length');
  expect(transform(['prepare_for_quorum_queue_migration']).notes).not.toContain('lose the policy keys');
});

it('convert_to_quorum_queues gives a file that RabbitMQ 4 accepts', () => {
  const { result, notes } = transform(['convert_to_quorum_queues']);
  expect(notes).not.toContain('would be');
  expect(result.queues).toEqual([queue('orders', quorum), queue('bare', classic, false), queue('plain', quorum)]);
  expect(result.vhosts).toMatchObject([{ metadata: { default_queue_type: 'quorum' } }]);
  expect(result.policies).toMatchObject([
    { name: 'orders', 'apply-to': 'classic_queues' },
    { name: 'orders-exchanges', definition: { 'alternate-exchange': 'rest' } },
    { name: 'delivery-limit-quorum', pattern: '^(?:plain)$', definition: { 'delivery-limit': 100_000 } },
    { name: 'orders-quorum', 'apply-to': 'quorum_queues', definition: { ...kept, 'delivery-limit': 100_000 } },
  ]);
});

it('convert_to_quorum_queues fails for a blocker', () => {
  const queues = [queue('full', { 'x-overflow': 'reject-publish-dlx' })];
  expect(() => transform(['convert_to_quorum_queues'], { queues })).toThrow('cannot become quorum queues');
});

it.each<Transformation>([
  'convert_to_quorum_queues',
  'drop_mirroring',
  'strip_cmq_keys_from_policies',
  'prepare_for_quorum_queue_migration',
])('%s leaves no type to the default of the virtual host', (name) => {
  const lease = { 'x-expires': 15_000 };
  // The node tool exports the type as a field, which an import ignores.
  const queues = [queue('orders.delay', lease), { ...queue('log'), type: 'rabbit_stream_queue' }];
  expect(transform([name], { queues }).result.queues).toMatchObject([
    { arguments: { ...lease, ...classic } },
    { arguments: { 'x-queue-type': 'stream' } },
  ]);
});

it('writes no classic type for a version without a default queue type', () => {
  const { result } = transform(['strip_cmq_keys_from_policies'], { queues: [queue('plain')] }, '3.8.9');
  expect(result.queues).toEqual([queue('plain')]);
});

it('drop_mirroring converts nothing, and names the queues that lose their replicas', () => {
  const queues = [...exported.queues, queue('orders.safe', quorum), queue('single')];
  const policies = [...exported.policies, policy('single', { 'ha-mode': 'exactly', 'ha-params': 1 })];
  const { result, notes } = transform(['drop_mirroring'], { queues, policies });
  expect(result).toEqual({
    ...exported,
    parameters: [],
    policies: [
      { ...policy('orders', { 'queue-mode': 'lazy', ...kept }), 'apply-to': 'classic_queues' },
      { ...policy('orders', { 'alternate-exchange': 'rest' }), name: 'orders-exchanges', 'apply-to': 'exchanges' },
    ],
    queues: queues.map((one) => ({ ...one, arguments: { ...classic, ...one.arguments } })),
  });
  expect(notes).toMatch(/^[^\n]*lose their replicas[^\n]*: orders in \/, bare in \/$/);
});

it.each([
  ['queues', { 'message-ttl': 1 }, ['classic_queues']],
  ['exchanges', { 'alternate-exchange': 'rest' }, ['exchanges']],
  ['all', kept, ['classic_queues', 'exchanges']],
  ['quorum_queues', { 'message-ttl': 1 }, []],
  ['all', { 'ha-mode': 'all' }, []],
])('drop_mirroring keeps a lower policy for %s with %j from taking over', (applyTo, definition, guarded) => {
  const lower = { ...policy('lower', definition), pattern: '', 'apply-to': applyTo, priority: -1 };
  const { result, notes } = transform(['drop_mirroring'], { policies: [policy('bare', { 'ha-mode': 'all' }), lower] });
  const guard = { pattern: '^bare', priority: 0, definition: noLimit };
  expect(listOf(result, 'policies').filter(({ name }) => name !== 'lower')).toMatchObject(
    guarded.map((kind) => ({ ...guard, 'apply-to': kind })),
  );
  expect(notes).not.toContain('would be');
});

it('drop_mirroring refuses a version in which the remaining keys would reach quorum queues', () => {
  expect(() => transform(['drop_mirroring'], {}, '3.10.8')).toThrow('cannot limit');
});

it('rewriteList changes only the top-level list, wherever the chunks end', async () => {
  const item = fc.constantFrom('"exchanges":[', '\\', ']}', 'Köln').map((name) => ({ name, exchanges: [{}] }));
  const documents = fc
    .tuple(item, item, fc.array(item, { maxLength: 2 }), item)
    .map(([similar, nested, exchanges, last]) => ({
      first: 'exchanges',
      exchanges2: [similar],
      nested,
      exchanges,
      last: [last],
    }));
  const property = fc.property(documents, between(0, 2), between(1, 90), async (document, indent, size) => {
    const chunks = [...inChunks(Buffer.from(JSON.stringify(document, null, indent)), [size])];
    const rewritten = await text(rewriteList(chunks, 'exchanges', (items) => [...items, { name: 'new' }]));
    expect(JSON.parse(rewritten)).toEqual({ ...document, exchanges: [...document.exchanges, { name: 'new' }] });
  });
  await fc.assert(property, seeded(300));
});
