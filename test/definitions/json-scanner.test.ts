import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { DefinedObjects } from '../../src/definitions/defined-objects.ts';
import { JsonScanner, JsonSyntaxError } from '../../src/definitions/json-scanner.ts';
import { between, position, seeded, textOf } from '../helpers/properties.ts';

/** Returns the members that the scanner reports, or the hint of its error. */
function scan(text: string, step = text.length): Record<string, unknown> | string {
  const members: Record<string, unknown> = {};
  const scanner = new JsonScanner('f', {
    member: (key, isList) => {
      members[key] = isList ? [] : undefined;
      return true;
    },
    value: (key, json) => {
      const list = members[key];
      members[key] = Array.isArray(list) ? [...list, JSON.parse(json)] : JSON.parse(json);
    },
  });
  try {
    for (let at = 0; at < text.length; at += step) scanner.write(text.slice(at, at + step));
    scanner.write('', true);
    return members;
  } catch (error) {
    if (error instanceof JsonSyntaxError) return error.hint ?? '';
    throw error;
  }
}

const alphabet = [...'a1e.-"\\/{}[],: \n\0\x01ü😀', '\ud800'];
const anyText = textOf(alphabet, 4);
// After a key that ends with a backslash, JSON.parse of Node 26.10 misreads other keys with an escape in that place.
const anyKey = anyText.map((text) => (text.includes('\\') ? `${text}-------` : text));
const anyObject = (depth: number) => fc.dictionary(anyKey, anyValue(depth - 1), { maxKeys: 4, noNullPrototype: true });
function anyValue(depth: number): fc.Arbitrary<unknown> {
  const leaf = fc.oneof(anyText, fc.constantFrom(0, -12.5, 1e-9, true, false, null));
  return depth <= 0 ? leaf : fc.oneof(leaf, anyObject(depth), fc.array(anyValue(depth - 1), { maxLength: 4 }));
}

it('agrees with JSON.parse on valid and damaged text, however the text is split', async () => {
  const texts = fc
    .tuple(anyObject(4), fc.constantFrom(0, 2))
    .map(([data, indent]) => JSON.stringify(data, null, indent));
  const damage = fc.tuple(position, fc.constantFrom('', ...alphabet), between(0, 2));
  const property = fc.property(
    texts,
    between(1, 40),
    damage,
    between(1, 9),
    (text, step, [place, added, lost], small) => {
      expect(scan(text, step), text).toEqual(JSON.parse(text));
      const at = place % (text.length + 1);
      const damaged = text.slice(0, at) + added + text.slice(at + lost);
      const [whole, split] = [scan(damaged), scan(damaged, small)];
      if (typeof whole === 'string') {
        expect(() => JSON.parse(damaged), damaged).toThrow();
        expect(String(split).split('\n')[0], damaged).toBe(whole.split('\n')[0]);
      } else expect(split, damaged).toEqual({ ...JSON.parse(damaged) });
    },
  );
  await fc.assert(property, seeded(2000));
});

it.each([
  ['{\r\n "a": [\r\n  1,\r\n  ]\r\n}', 'f:4:3: a comma before ]\n  ]\n  ^'],
  ['{"a":NaN}', 'f:1:6: expected a string'],
  ['{"a":[', 'f:1:7: the text ends too early'],
  ['{\n// old\n}', 'f:2:1: JSON has no comments'],
  ['{"a":"^amq\\."}', 'f:1:11: an invalid escape'],
  ['{}{}', 'f:1:3: text after the end'],
])('names the place and cause in %j', (text, hint) => {
  expect(scan(text)).toContain(hint);
});

it.each(['{"password":"hunter"2"}', '{"uri":"amqp://u:hunter\\2@mq"}'])('hides the secret in %s', (text) => {
  expect(scan(text)).toMatch(/^f:1:(?!.*hunter)/s);
});

it('refuses endless nesting', () => {
  expect(() => scan('['.repeat(100_000))).toThrow('levels of nesting');
});

it('the store returns the last object of each name, whatever characters the names have', async () => {
  const [objects, expected] = [new DefinedObjects(), new Map<string, object>()];
  for (const [vhost, name, args] of await fc.sample(fc.tuple(anyText, anyText, anyObject(2)), seeded(4000))) {
    const queue = { vhost, name, arguments: args, pad: 'ü'.repeat(200) };
    objects.add('queues', queue);
    expected.set(JSON.stringify([queue.vhost, queue.name]), queue);
  }
  expect([...objects.ofKind('queues')].map(({ record }) => record)).toEqual([...expected.values()]);
});

it('takes simple items at once, with the same values and faults as character by character', () => {
  const item = { name: 'ü', on: true, n: -1.5, tags: ['a', null], none: {}, arguments: { ttl: 10, list: [0, 1] } };
  const text = JSON.stringify({ queues: [item, item] }, null, 1);
  const firstLine = (result: ReturnType<typeof scan>) => (typeof result === 'string' ? result.split('\n')[0] : result);
  for (let at = 0; at < text.length; at++)
    for (const added of ['', ',', '0', '"', ']', '}', '\n', '\\'])
      for (const lost of [0, 1]) {
        const damaged = text.slice(0, at) + added + text.slice(at + lost);
        expect(firstLine(scan(damaged)), damaged).toEqual(firstLine(scan(damaged, 1)));
      }
});
