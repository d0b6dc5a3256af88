import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { Message } from '../../src/amqp/message.ts';
import { type OriginFacts, originOf, routerOf } from '../../src/operations/move-messages/origins.ts';
import type { QueueFacts } from '../../src/queues/rules/queue-facts.ts';
import { temporaryName } from '../../src/runs/migration/plan/record.ts';
import { seeded } from '../helpers/properties.ts';

const queue = (name: string, next?: string, messageTtl = Number.POSITIVE_INFINITY): [string, QueueFacts] => [
  name,
  {
    name,
    type: 'classic',
    definition: {},
    messageTtl,
    deadLetters: { exchange: next && '', routingKey: next },
  } as QueueFacts,
];
const binding = (routing_key: string, destination: string) => ({ routing_key, destination, destination_type: 'queue' });
const facts: OriginFacts = {
  source: 'dead',
  user: { name: 'ops', tags: [] },
  version: '4.0.5',
  queues: new Map([
    queue('dead'),
    queue('orders', 'dead'),
    queue('work'),
    queue('wait', 'work'),
    queue('timed', 'work', 50),
    queue('capped', 'work', 86_400_000),
    queue('broken', 'gone'),
  ]),
  reached: routerOf(
    new Map([['events', { type: 'topic', bindings: [binding('a.*', 'work'), binding('*.b', 'orders')] }]]),
  ),
};
const find = (headers: object, changes: Partial<OriginFacts> = {}, properties = {}, rest = {}) =>
  originOf({ exchange: 'dlx', routingKey: 'dead', properties: { headers, ...properties }, ...rest } as Message, {
    ...facts,
    ...changes,
  });
const rejected = { queue: 'orders', reason: 'rejected', exchange: 'events', 'routing-keys': ['paid', 'copy'] };
const expired = (name: string) => ({ queue: name, reason: 'expired', 'original-expiration': '200' });
const died = (...deaths: unknown[]) => ({ 'x-death': deaths });
const spring = (key: string) => ({ 'x-original-exchange': 'events', 'x-original-routingKey': key });

describe('a dead letter', () => {
  it('returns to its latest death, with the routing key that it had there', () => {
    expect(find(died(rejected, expired('wait')))).toEqual({
      queue: 'orders',
      reason: 'rejected',
      exchange: 'events',
      routingKey: 'paid',
    });
    expect(find(died({ queue: 'orders' }))).toMatchObject({ reason: 'unknown', routingKey: 'dead' });
  });

  it('returns to its own queue if it expired in the holding queue of a migration', () => {
    expect(find(died(expired(temporaryName('orders', 'holding'))))).toMatchObject({ queue: 'orders' });
    expect(find(died(expired(temporaryName('gone', 'holding'))))).toHaveProperty('cause');
  });

  it('gets its expiration back only where it would hold up others', () => {
    for (const name of ['wait', 'capped'])
      expect(find(died(expired(name)))).toMatchObject({ queue: name, expiration: '200' });
    for (const name of ['orders', 'timed'])
      expect(find(died(expired(name)))).toEqual({
        queue: name,
        reason: 'expired',
        exchange: 'dlx',
        routingKey: 'dead',
      });
  });

  it('stays if it cannot be published unchanged, and names the target for --to', () => {
    const foreign = { user_id: 'app' };
    expect(find(died(rejected), {}, foreign)).toEqual({ cause: expect.stringContaining('impersonator'), to: 'orders' });
    expect(find(died(rejected), { user: { name: 'ops', tags: ['impersonator'] } }, foreign)).toMatchObject({
      queue: 'orders',
    });
    expect(find(died(expired('wait')), {}, {}, { inexact: {} })).toEqual({
      cause: expect.stringContaining('would change'),
    });
  });

  it('stays if 3.x would drop it as a cycle', () => {
    expect(find(died(expired('wait'), expired('work')), { version: '3.13.7' })).toMatchObject({ to: 'work' });
  });
});

it.each<[object, string]>([
  [spring('a.x'), 'work'],
  [{ 'x-original-exchange': '', 'x-original-routingKey': 'work' }, 'work'],
  [{ 'MT-Fault-InputAddress': 'rabbitmq://mq:5672/shop/w%6Frk?temporary=false' }, 'work'],
  [{ 'MT-Fault-InputAddress': 'rabbitmqs://mq/entry?bind=true&queue=work' }, 'work'],
  [{ 'NServiceBus.FailedQ': 'work', ...died(expired('timed')) }, 'work'],
  [{ 'NServiceBus.FailedQ': 'work', ...died(rejected) }, 'orders'],
])('a message with %j returns to %s', (headers, name) => {
  expect(find(headers)).toMatchObject({ queue: name });
});

it('the name of the error queue decides between the queues of a Spring exchange', () => {
  expect(find(spring('a.b'), { source: 'orders.dlq' })).toMatchObject({ queue: 'orders', routingKey: 'a.b' });
});

it.each<[object, string]>([
  [{ 'x-death': 'text' }, 'no x-death'],
  [died(null), 'no x-death'],
  [died({ queue: 7 }), 'no x-death'],
  [died({ queue: 'dead' }), 'this queue'],
  [died(expired('gone')), 'does not exist'],
  [died(expired('broken')), 'would not pass them on'],
  [spring('a.b'), 'several queues'],
  [spring('c'), 'no queue'],
])('a message with %j stays: %s', (headers, cause) => {
  expect(find(headers)).toMatchObject({ cause: expect.stringContaining(cause) });
});

it('any headers give an existing queue or a cause', async () => {
  const names = fc.constantFrom('x-death', 'NServiceBus.FailedQ', 'MT-Fault-InputAddress', ...Object.keys(spring('')));
  const values = fc.oneof(
    fc.jsonValue(),
    fc.constant('work'),
    fc.string().map((text) => `rabbitmq://mq/%${text}`),
  );
  const property = fc.property(fc.dictionary(names, values), (headers) => {
    const found = find(headers);
    expect('cause' in found || facts.queues.has(found.queue)).toBe(true);
  });
  await fc.assert(property, seeded(300));
});
