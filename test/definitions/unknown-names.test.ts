import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { parseDefinitions, unknownNameWarnings } from '../../src/definitions/read-definitions.ts';
import { requireReadableBindings } from '../../src/definitions/stale-bindings.ts';
import { position, seeded } from '../helpers/properties.ts';
import { allSlips } from '../hosts/definition-slips/slips.ts';

const read = (document: object) => parseDefinitions(JSON.stringify(document), 'shop.json');
const binding = {
  vhost: '/',
  source: 'e',
  destination: 'q',
  destination_type: 'queue',
  routing_key: 'k',
  arguments: {},
};
const renamed = (object: object, from: string, to: string) =>
  Object.fromEntries(Object.entries(object).map(([key, value]) => [key === from ? to : key, value]));

it.each([
  [{ queues: [], polices: [] }, 'the unknown list "polices", which RabbitMQ ignores. Did you mean "policies"?'],
  [{ binding: [] }, 'the unknown list "binding", which RabbitMQ ignores. Did you mean "bindings"?'],
  [{ queues: [], note: 'secret' }, 'the unknown field "note", which RabbitMQ ignores.'],
  [
    { queues: ['a', 'b\n'].map((name) => ({ name, autoDelete: true })).toReversed() },
    String.raw`the unknown field "autoDelete" in queue b\n and 1 other, which RabbitMQ ignores. Did you mean "auto_delete"?`,
  ],
  [
    { vhosts: [{ name: 'v', metadata: { queue_type: 'quorum' } }] },
    'the unknown field "metadata.queue_type" in virtual host v, which RabbitMQ ignores. Did you mean "default_queue_type"?',
  ],
])('warns of %j', (document, text) => {
  expect(unknownNameWarnings(read(document))).toEqual([`Warning: shop.json has ${text}`]);
});

it('names any field that has lost a letter, and the field that was meant', async () => {
  const valid = allSlips('shop').filter(({ title }) => title.endsWith('as it is'));
  const property = fc.property(fc.constantFrom(...valid), position, position, ({ kind, file }, which, at) => {
    const [object = {}] = file('name')[kind] as object[];
    const meant = Object.keys(object)[which % Object.keys(object).length] ?? '';
    const name = meant.slice(0, at % meant.length) + meant.slice((at % meant.length) + 1);
    expect(read({ [kind]: [object] }).unknownNames).toEqual([]);
    expect(read({ [kind]: [renamed(object, meant, name)] }).unknownNames).toMatchObject([{ place: kind, name, meant }]);
  });
  await fc.assert(property, seeded(300));
});

it('keeps and shows only the first of many names', () => {
  const file = read({ queues: Array.from({ length: 1000 }, (_, at) => ({ name: 'q', [`field${at}`]: 1 })) });
  expect([file.unknownNames?.length, unknownNameWarnings(file).length]).toEqual([100, 21]);
});

it('finds nothing in the stored exports of real nodes', () => {
  const fixtures = join(import.meta.dirname, '../fixtures');
  const files = readdirSync(fixtures, { recursive: true, encoding: 'utf8' }).filter(
    (one) => one.endsWith('definitions.json') && !one.includes('simulated'),
  );
  const warnings = files.map((one) =>
    unknownNameWarnings(parseDefinitions(readFileSync(join(fixtures, one), 'utf8'), one)),
  );
  expect([files.length > 0, warnings.flat()]).toEqual([true, []]);
});

describe('pruning', () => {
  const queues = [{ vhost: '/', name: 'q' }];

  it.each([
    [{}, 'has no list "bindings"'],
    [{ bindings: null }, 'has no list "bindings"'],
    [{ bindings: [], Bindings: [binding] }, 'has the unknown name "Bindings"'],
    [{ bindings: [[binding]] }, 'is not an object'],
    [{ bindings: [renamed(binding, 'routing_key', 'routingKey')] }, 'unknown field "routingKey"'],
    [{ bindings: [{ ...binding, argumnets: { id: 1 } }] }, 'unknown field "argumnets"'],
    [{ bindings: [{ ...binding, when: 1 }, renamed(binding, 'arguments', 'when')] }, 'unknown field "when"'],
  ])('refuses %j', (more, reason) => {
    expect(() => requireReadableBindings(read({ queues, ...more }))).toThrow(reason);
  });

  it.each([[[]], [[{ ...binding, description: 'a remark' }]]])('accepts the bindings %j', (bindings) => {
    expect(() => requireReadableBindings(read({ queues, bindings, polices: [] }))).not.toThrow();
  });
});
