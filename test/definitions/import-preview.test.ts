import { expect, it } from 'vitest';
import { dryRunJson, dryRunLines } from '../../src/definitions/dry-run.ts';
import { findObstacles } from '../../src/definitions/import-obstacles.ts';
import { findImportMismatches, previewImport } from '../../src/definitions/import-preview.ts';
import { jsonPieces } from '../../src/definitions/lazy-list.ts';
import { parseDefinitions } from '../../src/definitions/read-definitions.ts';

const read = (definitions: object) => parseDefinitions(JSON.stringify(definitions), 'file').objects;
const policy = (priority: number) => ({ vhost: '/', name: 'p', pattern: '.*', definition: { expires: 1 }, priority });
const queue = (name: string, given: object = {}) => ({ name, vhost: '/', durable: true, arguments: given });

const now = read({
  vhosts: [{ name: '/', description: 'ours', default_queue_type: 'quorum' }],
  users: [{ name: 'u', password_hash: 'h', tags: [], limits: { 'max-connections': 5 } }],
  policies: [policy(0)],
  queues: [queue('there', { 'x-max-length': 1 }), queue('ours')],
});
const file = read({
  vhosts: [{ name: '/' }],
  users: [{ name: 'u', password: 'secret', tags: '' }],
  policies: [policy(5)],
  queues: [queue('there', { 'x-max-length': 2 }), queue('new')],
});

it('lists what an import would add, change and leave alone, and what the server would keep', () => {
  const outlook = { ...previewImport(now, file), ...findObstacles(now, file, { version: '4.0.5' }) };
  // An import keeps the fields of a virtual host or a user that the file omits.
  expect(JSON.parse([...jsonPieces(dryRunJson(outlook))].join(''))).toMatchObject({
    added: [{ kind: 'queues', name: 'new' }],
    changed: [
      { kind: 'users', name: 'u' },
      { kind: 'policies', name: 'p', fields: { priority: { from: 0, to: 5 } } },
    ],
    kept: [{ kind: 'queues', name: 'there' }],
    ...{ same: 1, left: 1 },
  });
  const text = [...dryRunLines(outlook)].join('');
  expect(text).toContain('! queue there in / would not be changed: arguments.x-max-length 1 → 2');
  expect(text).toContain('1 to add, 2 to change, 1 unchanged; 1 would still differ from the file');
  expect(text).toMatch(
    /\nOnly in the cluster: queue ours in \/\.\n1 to add.* 1 found only in the cluster would be kept\.\n$/,
  );
  expect(text).not.toContain('secret');
});

it('reports only the conflict after an import, because a password cannot be compared with its hash', () => {
  const after = read({
    vhosts: [{ name: '/', description: 'ours', default_queue_type: 'quorum' }],
    users: [{ name: 'u', password_hash: 'h2', tags: [], limits: { 'max-connections': 5 } }],
    policies: [policy(5)],
    queues: [queue('there', { 'x-max-length': 1 }), queue('ours'), queue('new')],
  });
  expect([...findImportMismatches(after, file)]).toEqual([
    'queue there in / already existed and was not changed (cluster → file): arguments.x-max-length 1 → 2',
  ]);
  const logExchange = { vhost: '/', name: 'amq.rabbitmq.log', type: 'topic' };
  expect([...findImportMismatches(read({}), read({ exchanges: [logExchange] }))]).toEqual([]);
  expect([...findImportMismatches(read({}), read({ policies: [policy(1)] }))]).toEqual([
    'policy p in / is missing after the import',
  ]);
});

it.each([
  [{ routing_key: undefined }, '', 'the field routing_key is missing'],
  [{ routing_key: null }, '', 'routing_key'],
  [{ arguments: null }, '', 'arguments'],
  // Mnesia keeps a topic binding that it has refused, and exports a missing key as null.
  [{ routing_key: null }, null, 'routing_key'],
])('refuses a topic binding with %o beside one with the key %o', (slip, key, problem) => {
  const binding = { vhost: '/', source: 'amq.topic', destination: 'q', destination_type: 'queue', arguments: {} };
  const withBinding = (fields: object) =>
    read({ vhosts: [{ name: '/' }], queues: [queue('q')], bindings: [{ ...binding, routing_key: '', ...fields }] });
  const { refused } = findObstacles(withBinding({ routing_key: key }), withBinding(slip), { version: '3.13.7' });
  expect([...refused].map(({ refusals }) => refusals[0]?.problem)).toEqual([expect.stringContaining(problem)]);
});
