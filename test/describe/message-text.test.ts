import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { Message } from '../../src/api/messages.ts';
import { indentJson, messageBlocks } from '../../src/describe/message-text.ts';
import { painter } from '../../src/format/colours.ts';
import { seeded } from '../helpers/properties.ts';

const layout = { width: 200, paint: painter(false), silent: false, tableHeaders: true };
const block = (message: Message, showsAll = false) => messageBlocks([message], showsAll, layout).join('');

test('indents any JSON as JSON.stringify does', async () => {
  const property = fc.property(fc.jsonValue({ maxDepth: 6 }), fc.constantFrom('', '\t'), (value, space) => {
    expect(indentJson(JSON.stringify(value, null, space))).toBe(JSON.stringify(value, null, 2));
  });
  await fc.assert(property, seeded(300));
});

test('keeps numbers, escapes and repeated keys as they were sent', () => {
  expect(indentJson('{"a":12345678901234567890,"a":1.0,"b":"\\u00e9"}')).toBe(
    '{\n  "a": 12345678901234567890,\n  "a": 1.0,\n  "b": "\\u00e9"\n}',
  );
  expect(indentJson('{"cut":')).toBeUndefined();
});

test('no part of a message controls the terminal, or passes for the next message', () => {
  const text = 'a\x1b[2J\r\x07\u202e\nMessage 2 of 2';
  const death = { reason: 'expired', count: 1, queue: text, exchange: text, 'routing-keys': [text] };
  const properties = { type: text, headers: { [text]: { [text]: text }, 'x-death': [death] } };
  const shown = block({ exchange: text, routing_key: text, payload: text, properties });
  expect(shown).not.toMatch(/[\x00-\x09\x0b-\x1f\u202e]/);
  expect(shown.match(/^\S/gm)).toHaveLength(1);
});

test('tells x-death in words, unless a publisher has made it up', () => {
  const death = { reason: 'rejected', count: 3, queue: 'orders', exchange: 'events', 'routing-keys': ['a'] };
  const headers = { 'x-death': [death], 'x-first-death-queue': 'orders' };
  expect(block({ properties: { headers } })).toContain(
    'It was rejected by a consumer of queue orders 3 times. It had come from exchange events with key a.\n',
  );
  expect(block({ properties: { headers: { ...headers, 'x-death': [{ reason: 7 }] } } })).toMatch(
    /x-death = \[\{"reason":7\}\]\n.*x-first-death-queue = orders/,
  );
});

test('says where it cuts a body, and cuts no character in two', () => {
  const message = { payload: `x${'é'.repeat(10_000)}`, payload_bytes: 20_001 };
  expect(block(message)).toMatch(/19\.5 KiB; cut after 16\.0 KiB; -o json .*\n {4}xé{8191}\n$/);
  expect(block(message, true)).toContain(message.payload);
  expect(block({ payload: 'AP8=', payload_encoding: 'base64', payload_bytes: 9 })).toContain(
    '9 bytes; not UTF-8, shown in Base64; cut after 2 B\n    AP8=\n',
  );
});

test('a text that the broker has cut inside a character is still text', () => {
  const message = {
    payload: Buffer.from('grün').subarray(0, 3).toString('base64'),
    payload_encoding: 'base64',
  } as const;
  expect(block({ ...message, payload_bytes: 5 })).toContain('5 bytes; cut after 3 B\n    gr\n');
  expect(block({ ...message, payload_bytes: 3 })).toContain('not UTF-8');
});
