import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { Message } from '../../src/amqp/message.ts';
import { messageFilter } from '../../src/amqp/message-filter.ts';
import { DataError, UsageError } from '../../src/errors.ts';
import { seeded } from '../helpers/properties.ts';

const withBody = (body: string | Buffer): Message => ({
  exchange: '',
  routingKey: 'order.paid',
  properties: {
    message_id: '007',
    expiration: '900',
    priority: 4,
    headers: {
      tenant: 'acme',
      'NServiceBus.FailedQ': 'billing',
      CC: ['audit', 'mail'],
      trace: { sampled: true },
      'x-death': [
        { queue: 'retry', reason: 'expired', count: 2 },
        { queue: 'orders', reason: 'rejected', count: 1 },
      ],
    },
  },
  body: Buffer.from(body),
});
const order = withBody(
  '\ufeff {"order":{"id":4711,"ref":"4711","big":9007199254740993,"value":2.0,"note":null,"day":"2027-01-09","items":[{"sku":"a"},{"sku":"b"}]}}',
);
const words = (text: string) => text.trim().split(/\s+/);

test.each(
  words(`
    routing_key=order.paid routing_key~^order\\. exchange= exchange!=events message_id=007 properties.priority>=4
    expiration<1000 headers.tenant=acme properties.headers.tenant==acme headers.NServiceBus.FailedQ=billing
    headers.CC=mail headers.CC!=other headers.trace.sampled=true reason=expired queue=retry
    headers.x-death.reason=rejected headers.x-death.1.count<2 body~"id":4711 body.order.id=4711 body.order.ref=4711
    body.order.id<5KB body.order.id!=abc body.order.id~^47 body.order.big=9007199254740993 body.order.value=2
    body.order.big>9007199254740992 body.order.note=null body.order.day>2026-12-31 body.order.items.sku=b
    body.order.items.0.sku=a body.order~"sku":"b"`),
)('%s matches', (condition) => expect(messageFilter([condition])(order)).toBe(true));

test.each(
  words(`
    routing_key=order message_id=7 priority>4 headers.Tenant=acme headers.missing!=acme headers.missing~ type!=x
    headers.CC!=mail headers.tenant>5 headers.constructor~ reason=rejected queue=orders body=4711 body.order.id=abc
    body.order.id>abc body.order.big=9007199254740992 body.order.note<1 body.order.note>a body.order.items.1.sku=a
    body.order.items.length=2 body.order.id.more=4711`),
)('%s does not match', (condition) => expect(messageFilter([condition])(order)).toBe(false));

test('a message must meet every condition', () => {
  const filters = [[], ['reason=expired', 'body.order.id=4711'], ['reason=expired', 'body.order.id=1']];
  expect(filters.map((texts) => messageFilter(texts)(order))).toEqual([true, true, false]);
});

test.each([
  ['routingkey=a', /no field "routingkey".*Did you mean routing_key/s],
  ['headers.=a', /no field "headers\."/],
  ['priority>high', /priority is numeric/],
  ['body~(', /not a valid regular expression/],
  ['4711', /takes a field/],
])('%s is refused', (condition, text) => {
  expect(() => messageFilter([condition])).toThrow(
    expect.toSatisfy((error) => error instanceof UsageError && text.test(`${error.message} ${error.hint}`)),
  );
});

test('a body that is too deep is refused, unless another condition excludes its message', () => {
  const deep = withBody('['.repeat(100_000));
  expect(() => messageFilter(['body.id=1'])(deep)).toThrow(DataError);
  expect(messageFilter(['body.id=1', 'reason=maxlen'])(deep)).toBe(false);
});

test('any text is a filter or a UsageError, and a filter judges any body', () => {
  const field = fc.oneof(fc.string(), fc.constantFrom('body', 'body.a', 'body.0', 'headers.CC', 'priority'));
  const operator = fc.constantFrom('=', '!=', '<', '>=', '~', '');
  const body = fc.oneof(
    fc.json(),
    fc.uint8Array().map((bytes) => Buffer.from(bytes)),
  );
  const property = fc.property(fc.tuple(field, operator, fc.string()), body, (parts, bytes) => {
    try {
      return typeof messageFilter([parts.join('')])(withBody(bytes)) === 'boolean';
    } catch (error) {
      return error instanceof UsageError;
    }
  });
  fc.assert(property, seeded(1000));
});

test('whole numbers of any size compare exactly', () => {
  const property = fc.property(fc.bigInt(-(2n ** 64n), 2n ** 64n), fc.bigInt(-1n, 1n), (id, step) => {
    const meets = (operator: string) => messageFilter([`body.id${operator}${id + step}`])(withBody(`{"id":${id}}`));
    expect(['<', '=', '!=', '>'].map(meets)).toEqual([step > 0, step === 0n, step !== 0n, step < 0]);
  });
  fc.assert(property, seeded(300));
});
