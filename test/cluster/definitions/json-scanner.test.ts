import { expect, it } from 'vitest';
import { DefinedObjects } from '../../../src/cluster/definitions/defined-objects.js';
import { JsonScanner, JsonSyntaxError } from '../../../src/cluster/definitions/json-scanner.js';
import { type Random, random } from '../../operations/simulation/random.js';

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
const several = <Item>(rng: Random, make: () => Item) => Array.from({ length: rng.whole(0, 4) }, make);
const anyText = (rng: Random) => several(rng, () => rng.pick(alphabet)).join('');
const anyObject = (rng: Random, depth: number) =>
  Object.fromEntries(several(rng, () => [anyText(rng), anyValue(rng, depth - 1)]));
function anyValue(rng: Random, depth: number): unknown {
  if (depth <= 0 || rng.chance(0.3)) return rng.pick([anyText(rng), 0, -12.5, 1e-9, true, false, null]);
  return rng.chance(0.5) ? anyObject(rng, depth) : several(rng, () => anyValue(rng, depth - 1));
}

it('agrees with JSON.parse on valid and damaged text, however the text is split', () => {
  for (let seed = 0; seed < 2000; seed++) {
    const rng = random(seed);
    const text = JSON.stringify(anyObject(rng, 4), null, rng.pick([0, 2]));
    expect(scan(text, rng.whole(1, 40)), text).toEqual(JSON.parse(text));
    const at = rng.whole(0, text.length);
    const damaged = text.slice(0, at) + rng.pick(['', ...alphabet]) + text.slice(at + rng.whole(0, 2));
    const [whole, split] = [scan(damaged), scan(damaged, rng.whole(1, 9))];
    if (typeof whole === 'string') {
      expect(() => JSON.parse(damaged), damaged).toThrow();
      expect(String(split).split('\n')[0], damaged).toBe(whole.split('\n')[0]);
    } else expect(split, damaged).toEqual({ ...JSON.parse(damaged) });
  }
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

it('the store returns the last object of each name, whatever characters the names have', () => {
  const rng = random(1);
  const [objects, expected] = [new DefinedObjects(), new Map<string, object>()];
  for (let count = 0; count < 4000; count++) {
    const queue = { vhost: anyText(rng), name: anyText(rng), arguments: anyObject(rng, 2), pad: 'ü'.repeat(200) };
    objects.add('queues', queue);
    expected.set(JSON.stringify([queue.vhost, queue.name]), queue);
  }
  expect([...objects.ofKind('queues')].map(({ record }) => record)).toEqual([...expected.values()]);
});
