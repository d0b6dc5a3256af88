import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { watchBindings } from '../../src/amqp/watch-bindings.ts';
import type { Binding } from '../../src/api/topology.ts';
import { queuesReachedBy, type RoutingExchange } from '../../src/queues/rules/routes.ts';
import { seeded } from '../helpers/properties.ts';

const toQueue = (key: string, destination = 'q', args = {}): Binding => ({
  destination,
  destination_type: 'queue',
  routing_key: key,
  arguments: args,
});
const toExchange = (key: string, name: string): Binding => ({ ...toQueue(key, name), destination_type: 'exchange' });
const of = (type: string, ...bindings: Binding[]): RoutingExchange => ({ type, bindings });

function chosen(exchanges: Record<string, RoutingExchange>, wanted = '#', fleeting: string[] = []) {
  const [first = ''] = Object.keys(exchanges);
  const { copies, omitted } = watchBindings(new Map(Object.entries(exchanges)), first, wanted, new Set(fleeting));
  return { keys: copies.map(({ routing_key: key }) => key), omitted: omitted.length };
}

const federation = { 'x-bound-from': [{ hops: 1 }] };

it.each<[string, Record<string, RoutingExchange>, string, string[], number]>([
  ['equal keys', { x: of('direct', toQueue('a'), toQueue('a', 'r'), toQueue('b')) }, '#', ['a', 'b'], 0],
  ['a pattern on a direct exchange', { x: of('direct', toQueue('a.b'), toQueue('b.b')) }, 'a.*', ['a.b'], 0],
  ['a narrower key', { x: of('topic', toQueue('a.#'), toQueue('b.*')) }, 'a.*.c', ['a.*.c'], 0],
  ['a wider key', { x: of('topic', toQueue('a.*'), toQueue('b.*')) }, 'a.#', ['a.*'], 0],
  ['a binding for all keys', { x: of('topic', toQueue('a'), toQueue('#')) }, '#', ['#'], 0],
  ['a fanout chain', { x: of('fanout', toExchange('', 'y')), y: of('fanout', toQueue('')) }, '#', [''], 0],
  ['a topic chain', { x: of('topic', toExchange('#', 'y')), y: of('direct', toQueue('a')) }, '#', ['a'], 0],
  ['a ring behind', { x: of('fanout', toExchange('', 'y')), y: of('x-consistent-hash', toQueue('1')) }, '#', [''], 0],
  ['a choosy exchange behind', { x: of('fanout', toExchange('', 'y')), y: of('direct', toQueue('a')) }, '#', [], 1],
  ['a dead end', { x: of('direct', toExchange('a', 'y'), toQueue('b')), y: of('fanout') }, '#', ['b'], 0],
  ['another watcher', { x: of('topic', toQueue('#', 'x.rabbitctl-follow.0123456789ab')) }, '#', [], 0],
  ['a void header', { x: of('headers', toQueue('', 'q', { a: 'undefined' })) }, '#', [], 1],
  ['an upstream', { x: of('topic', toQueue('a', 'link', federation)) }, '#', ['a'], 0],
  ['a federated upstream', { x: { ...of('topic', toQueue('a', 'link', federation)), isFederated: true } }, '#', [], 1],
  ["the broker's own exchange", { 'amq.rabbitmq.trace': of('topic') }, 'publish.#', ['publish.#'], 0],
])('%s', (_, exchanges, wanted, keys, omitted) => {
  expect(chosen(exchanges, wanted)).toEqual({ keys, omitted });
});

it('omits the binding of a queue that ends with its client, unless a lasting queue has it too', () => {
  const x = { ...of('direct', toQueue('a', 'reply'), toQueue('b', 'reply'), toQueue('b')), alternate: 'rest' };
  expect(chosen({ x }, '#', ['reply'])).toEqual({ keys: ['b'], omitted: 1 });
});

it('omits the binding of an auto-delete exchange, if an alternate exchange would get its messages', () => {
  const [x, y] = [of('direct', toExchange('a', 'y')), { ...of('fanout', toQueue('')), isAutoDelete: true }];
  expect(chosen({ x: { ...x, alternate: 'rest' }, y })).toEqual({ keys: [], omitted: 1 });
  expect(chosen({ x, y })).toEqual({ keys: ['a'], omitted: 0 });
});

it.each([
  ['x-consistent-hash', 'would take messages'],
  ['x-random', 'would take messages'],
  ['x-jms-topic', 'does not know'],
])('refuses the type %s', (type, reason) => {
  expect(() => chosen({ x: of(type, toQueue('1')) })).toThrow(reason);
});

it('the copies change no route and no return, and see every routed message unless a binding is omitted', () => {
  const pattern = fc.array(fc.constantFrom('a', 'b', '*', '#'), { maxLength: 3 }).map((words) => words.join('.'));
  const binding = fc
    .tuple(pattern, fc.constantFrom('q', 'r', 'x', 'y', 'z'), fc.constantFrom({}, { h: 1 }, { h: 2 }))
    .map(([key, to, args]) => ({ ...('qr'.includes(to) ? toQueue : toExchange)(key, to), arguments: args }));
  const exchange = fc.record({
    type: fc.constantFrom('topic', 'topic', 'direct', 'fanout', 'headers'),
    bindings: fc.array(binding, { maxLength: 3 }),
    alternate: fc.constantFrom(undefined, undefined, 'y', 'z'),
  });
  const longer = (keys: string[]) => keys.flatMap((key) => ['a', 'b', '#'].map((word) => `${key}.${word}`));
  const short = ['a', 'b', '#'];
  const keys = ['', ...short, ...longer(short), ...longer(longer(short))];
  const property = fc.property(exchange, exchange, exchange, fc.oneof(fc.constant('#'), pattern), (x, y, z, wanted) => {
    const before = new Map<string, RoutingExchange>(Object.entries({ x, y, z }));
    const { copies, omitted } = watchBindings(before, 'x', wanted, new Set());
    const own = copies.map((copy) => ({ ...toQueue('', 'watch'), ...copy }));
    const after = new Map(before).set('x', { ...x, bindings: [...x.bindings, ...own] });
    const withoutAlternate = new Map(before).set('x', { ...x, alternate: undefined });
    const selection = new Map([['x', of('topic', toQueue(wanted))]]);
    for (const key of keys) {
      const reached = (routes: typeof before) => queuesReachedBy(routes, 'x', key, { h: 1 }).toSorted();
      const [usual, watched] = [reached(before), reached(after)];
      const isSeen = watched.includes('watch');
      const isOwed = omitted.length === 0 && reached(selection).length > 0 && reached(withoutAlternate).length > 0;
      if (watched.filter((name) => name !== 'watch').join() !== usual.join()) return false;
      if (isSeen ? usual.length === 0 : isOwed) return false;
    }
    return true;
  });
  fc.assert(property, seeded(1000));
});
