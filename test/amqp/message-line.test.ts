import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { Message } from '../../src/amqp/message.ts';
import { formatLine, parseLine } from '../../src/amqp/message-line.ts';
import { filterForOversizedHeaders } from '../../src/amqp/oversized-headers.ts';
import { PropertyTap } from '../../src/amqp/property-tap.ts';
import { publishOptions } from '../../src/amqp/publish-options.ts';
import { readProperties } from '../../src/amqp/read-properties.ts';
import { DataError } from '../../src/errors.ts';
import { between, inChunks, seeded } from '../helpers/properties.ts';

const require = createRequire(import.meta.url);
const defs = require('../../node_modules/amqplib/lib/defs.js');
const { publish } = require('../../node_modules/amqplib/lib/api_args.js');

/** The property bytes that amqplib would send. */
const onWire = (message: Message): Buffer =>
  defs.encodeProperties(defs.BasicProperties, 1, 0, publish('', '', publishOptions(message))).subarray(19, -1);

const join = (...parts: readonly (Uint8Array | string)[]) => Buffer.concat(parts.map((part) => Buffer.from(part)));
const hex = (text: string) => Buffer.from(text, 'hex');
const unsigned = (value: number, bytes: number) => hex(value.toString(16).padStart(bytes * 2, '0'));
const short = (data: Uint8Array | string) => join(unsigned(Buffer.byteLength(data), 1), data);
const long = (data: Uint8Array | string) => join(unsigned(Buffer.byteLength(data), 4), data);
const bytes = (length: number) => fc.uint8Array({ minLength: length, maxLength: length });
const text = fc.string({ unit: 'binary', maxLength: 20 });
const float = (tag: string, value: ArrayBufferView) => join(tag, Buffer.from(value.buffer).reverse());
const widths = Object.entries({ b: 1, B: 1, s: 2, u: 2, I: 4, i: 4, l: 8, T: 8, D: 5, V: 0 });

// JavaScript sorts keys that are numbers, and the order of a table has no meaning.
const key = fc
  .oneof(text, fc.constantFrom('!', 'value', '__proto__', 'constructor'))
  .filter((one) => !/^\d+$/.test(one));
const { table } = fc.letrec<{ table: Buffer; value: Buffer }>((tie) => ({
  table: fc
    .uniqueArray(fc.tuple(key, tie('value')), { selector: ([name]) => name, maxLength: 6 })
    .map((fields) => long(join(...fields.flatMap(([name, value]) => [short(name), value])))),
  value: fc.oneof(
    { maxDepth: 3 },
    ...widths.map(([tag, width]) => bytes(width).map((data) => join(tag, data))),
    fc.nat(1000).map((small) => join('l', unsigned(small, 8))),
    fc.constantFrom(join('t\0'), join('t\x01')),
    fc.float().map((value) => float('f', Float32Array.of(value))),
    fc.double().map((value) => float('d', Float64Array.of(value))),
    text.map((value) => join('S', long(value))),
    fc.uint8Array().map((value) => join('x', long(value))),
    fc.array(tie('value'), { maxLength: 4 }).map((values) => join('A', long(join(...values)))),
    tie('table').map((fields) => join('F', fields)),
  ),
}));

const maybe = (value: fc.Arbitrary<Uint8Array>) => fc.option(value, { freq: 2 });
const [shortText, octet] = [maybe(text.map(short)), maybe(bytes(1))];
const timestamp = maybe(fc.maxSafeNat().map((seconds) => unsigned(seconds, 8)));
const rawProperties = fc
  .tuple(
    shortText,
    shortText,
    table,
    octet,
    octet,
    shortText,
    shortText,
    shortText,
    shortText,
    timestamp,
    shortText,
    shortText,
    shortText,
  )
  .map((values) => {
    const flags = values.reduce((sum, value, index) => (value === null ? sum : sum + (0x8000 >> index)), 0);
    return join(unsigned(flags, 2), ...values.filter((value) => value !== null));
  });

const origin = { vhost: '/', queue: 'q' };
const messageOf = (raw: Buffer): Message => ({
  exchange: '',
  routingKey: '',
  body: Buffer.of(),
  ...readProperties(raw),
});
const withHeaders = (...fields: readonly (Uint8Array | string)[]) => join(hex('2000'), long(join(...fields)));

it('any message comes back from its line byte for byte', async () => {
  const body = fc.oneof(fc.uint8Array(), text, fc.json()).map((data) => Buffer.from(data));
  const property = fc.property(rawProperties, body, text, (raw, body, routingKey) => {
    const line = formatLine({ ...messageOf(raw), body, routingKey }, origin);
    expect(line.indexOf('\n')).toBe(line.length - 1);
    const back = parseLine(Buffer.from(line).toString());
    expect(onWire(back).toString('hex')).toBe(raw.toString('hex'));
    expect([back.body.equals(body), back.routingKey, back.inexact]).toEqual([true, routingKey, undefined]);
  });
  await fc.assert(property, seeded(300));
});

it('any JSON in a line is either published or refused as bad data', async () => {
  const value = fc.jsonValue({ maxDepth: 3, stringUnit: 'binary-ascii' });
  const type = fc.oneof(value, fc.constantFrom('int8', 'int64', 'timestamp', 'float', 'decimal', 'bytes'));
  const name = fc.constantFrom('headers', 'priority', 'timestamp', 'type', 'constructor');
  const property = fc.property(value, type, name, value, (header, type, name, other) => {
    for (const properties of [{ headers: { header } }, { [name]: other }]) {
      try {
        onWire(parseLine(JSON.stringify({ version: 1, properties, header_types: { header: type }, payload: '' })));
      } catch (error) {
        expect(error).toBeInstanceOf(DataError);
      }
    }
  });
  await fc.assert(property, seeded(300));
});

const nested = (depth: number): Buffer => (depth === 0 ? join('V') : join('A', long(nested(depth - 1))));

it.each([
  ['has a string that is not UTF-8', withHeaders(short('a'), 'S', long(hex('ff')))],
  ['has a name that is not UTF-8', withHeaders(short(hex('ff')), 'V')],
  ['occurs twice', withHeaders(short('a'), 'V', short('a'), 't\0')],
  ['more than 64 levels', withHeaders(short('a'), nested(65))],
  ['correlation_id is not UTF-8', join(hex('0400'), short(hex('c3')))],
  ['timestamp is 2^53', hex('00400020000000000000')],
  ['cluster_id', join(hex('0004'), short('a'))],
])('marks a message as inexact, and keeps its bytes: %s', (reason, raw) => {
  const { inexact } = parseLine(formatLine(messageOf(raw), origin));
  expect([inexact?.reasons, inexact?.rawProperties?.equals(raw)]).toEqual([[expect.stringContaining(reason)], true]);
});

it('advises a filter exactly for the headers that the client cannot send', () => {
  const others = join(
    short('n'),
    nested(3),
    short('t'),
    'F',
    long(join(short('i'), 'I', hex('00000001'), short('b'), 't\0')),
  );
  const sized = (excess: number) =>
    messageOf(withHeaders(others, short('a'), 'S', long('a'.repeat(65_525 - others.length + excess))));
  expect([sized(0).inexact, filterForOversizedHeaders(sized(0))]).toEqual([undefined, undefined]);
  expect(() => parseLine(formatLine(sized(1), origin))).toThrow(
    expect.objectContaining({ filter: expect.stringContaining('del(.properties.headers["a"])') }),
  );
});

it('on Windows, writes a header name with no character that a shell reads', () => {
  const name = `a-1'"&%$`;
  const message = messageOf(withHeaders(short(name), 'S', long('a'.repeat(70_000))));
  const forJq = filterForOversizedHeaders(message, true)?.replaceAll(String.raw`'\\'`, '\\') ?? '';
  const literal = /headers\[(.*)\]\)/.exec(forJq)?.[1] ?? '';
  expect(literal).toMatch(/^"a-1(\\u[\da-f]{4}){5}"$/);
  expect(JSON.parse(literal)).toBe(name);
});

it.each([
  ['[', 'nested more than 1000 levels'],
  ['{"a":', 'nested more than 1000 levels'],
  ['[],', 'more than 4 MiB outside its strings'],
])('refuses a long line of %s before it is parsed', (part, reason) => {
  expect(() => parseLine(`{"a":[${part.repeat(5e6)}`)).toThrow(reason);
});

it('counts no bracket inside a string, and each one after it', async () => {
  const text = fc.array(fc.constantFrom('\\', '"', '['.repeat(1001), ']', 'a')).map((parts) => parts.join(''));
  const property = fc.property(text, (payload) => {
    const line = (depth: number) =>
      `{"version":1,"payload":${JSON.stringify(payload)},"queue":${'['.repeat(depth)}${']'.repeat(depth)}}`;
    expect(String(parseLine(line(999)).body)).toBe(payload);
    expect(() => parseLine(line(1000))).toThrow('nested more than 1000');
  });
  await fc.assert(property, seeded(200));
});

it('keeps headers right at the limits of size and depth', () => {
  for (const value of [nested(64), join('S', long('a'.repeat(65_525)))]) {
    const message = messageOf(withHeaders(short('a'), value));
    expect([message.inexact, onWire(message).equals(withHeaders(short('a'), value))]).toEqual([undefined, true]);
  }
});

it.each([
  ['{"version":1,"payload":"HUSH', 'cut off'],
  ['{', 'jq -c'],
  ['5', 'not a JSON object'],
  ['[]', 'a JSON array'],
  ['[', 'a JSON array'],
  ['[{"version":1,"payload":"HUSH"}]', 'a JSON array'],
  ['[HUSH] a line of a log', 'not JSON'],
  ['{"payload":""}', 'lacks "version"'],
  ['{"version":2,"body":""}', 'format version 2'],
  ['{"version":1,"payload":"","routingkey":""}', 'unknown key "routingkey"'],
  ['{"version":1,"payload":"HUSH!","payload_encoding":"base64"}', 'not valid Base64'],
  ['{"version":1,"payload":"\\ud800"}', 'not valid Unicode'],
  ['{"version":1,"payload":"","properties":{"headers":{"a":128}},"header_types":{"a":"int8"}}', 'does not fit'],
  ['{"version":1,"payload":"","properties":{"headers":{"a":9007199254740993}}}', 'does not fit'],
])('refuses %s', (line, problem) => {
  expect(() => onWire(parseLine(line))).toThrow(problem);
  expect(() => onWire(parseLine(line))).not.toThrow('HUSH');
});

it('the tap finds the properties of deliveries, and not of returns, however the bytes are cut', async () => {
  const frame = (type: number, payload: Buffer) => join(unsigned(type, 1), hex('0001'), long(payload), hex('ce'));
  const methods = {
    deliver: (tag: number) => join(hex('003c003c'), short('consumer'), unsigned(tag, 8), '\0\0\0'),
    get: (tag: number) => join(hex('003c0047'), unsigned(tag, 8), '\0\0\0\0\0\0\0'),
    returned: () => join(hex('003c00320138'), '\0\0\0'),
  };
  const message = fc.tuple(fc.constantFrom('deliver', 'get', 'returned'), fc.uint8Array(), fc.uint8Array());
  const property = fc.property(fc.array(message), fc.array(between(1, 60), { minLength: 1 }), (messages, sizes) => {
    const frames = messages.flatMap(([kind, raw, body], tag) => [
      ...[frame(1, methods[kind](tag)), frame(8, join())],
      ...[frame(2, join(Buffer.alloc(12), raw)), frame(3, join(body))],
    ]);
    const tap = new PropertyTap();
    for (const chunk of inChunks(join(...frames), sizes)) tap.write(chunk);
    expect(messages.map((_, tag) => tap.take(tag))).toEqual(
      messages.map(([kind, raw]) => (kind === 'returned' ? undefined : join(raw))),
    );
  });
  await fc.assert(property, seeded(300));
});

// dump-messages wrote this file from a real queue. Users have such files, so never regenerate it.
// published.json has what another client sent, with the headers sorted as the broker sorts them.
it('reads a file of format version 1', () => {
  const stored = (name: string) =>
    readFileSync(new URL(`../fixtures/messages-version-1/${name}`, import.meta.url), 'utf8');
  const messages = stored('messages.ndjson').trimEnd().split('\n').map(parseLine);
  const read = messages.map((message) => ({
    routing_key: message.routingKey,
    properties: (message.inexact?.rawProperties ?? onWire(message)).toString('hex'),
    body: message.body.toString('hex'),
  }));
  expect(read).toEqual(JSON.parse(stored('published.json')));
});
