import type { ConfirmChannel } from 'amqplib';
import * as fc from 'fast-check';
import { expect } from 'vitest';
import type { ManagementApi } from '../../../src/api/management-api.ts';
import type { ExchangeDescription } from '../../../src/describe/exchange.ts';
import { RouteReader } from '../../../src/queues/rules/route-reader.ts';
import { queuesAlong, traceRoute } from '../../../src/queues/rules/trace-route.ts';
import { listOf, seeded } from '../../helpers/properties.ts';
import type { Finished } from '../../lab/child-process.ts';
import type { AsAdministrator } from '../as-administrator.ts';

/** An empty virtual host on a real node. */
export interface Stage {
  readonly vhost: string;
  readonly api: AsAdministrator;
  readonly client: ManagementApi;
  readonly channel: ConfirmChannel;
  /** Runs rabbitctl in that virtual host. */
  run(...words: readonly string[]): Promise<Finished>;
  /** Evaluates Erlang on the node that rabbitctl asks. */
  evaluate(expression: string): Promise<string>;
}

const exchanges = ['x0', 'x1', 'x2', 'x3', 'x4', 'x5'];
const queues = ['q0', 'q1', 'q2', 'q3', 'q4', 'q5'];
const oneOf = <const T extends readonly unknown[]>(...items: T) => fc.noBias(fc.constantFrom<T[number]>(...items));
const dotted = (...words: readonly string[]) => listOf(words, 3).map((some) => some.join('.'));
const key = fc.oneof({ arbitrary: dotted('a', 'b', 'a', 'b', '', '*'), weight: 3 }, oneOf('a', 'a.b'));
const table = fc.dictionary(oneOf('h', 'i', 'x-j'), oneOf('1', 1, 'é', true), { noNullPrototype: true });
const alternate = oneOf(undefined, undefined, undefined, undefined, undefined, 'absent', '', ...exchanges);
const binding = fc.record({
  source: oneOf(...exchanges),
  destination: oneOf(...exchanges, ...queues, ...queues),
  pattern: fc.oneof(dotted('a', 'b', '*', '#', ''), oneOf('a', 'a.b')),
  mode: oneOf(undefined, 'all', 'any', 'all-with-x', 'any-with-x'),
  wanted: table,
});
const moreKeys = fc.option(fc.array(fc.oneof(key, oneOf(...queues)), { maxLength: 2 }), { nil: undefined, freq: 2 });
const message = fc.record({
  exchange: oneOf('', ...exchanges),
  routingKey: fc.oneof({ arbitrary: key, weight: 6 }, oneOf(...queues)),
  headers: table,
  CC: moreKeys,
  BCC: moreKeys,
});
const topology = fc.record({
  declared: fc.array(
    fc.record({
      type: oneOf('direct', 'topic', 'topic', 'fanout', 'headers', 'headers'),
      byArgument: alternate,
      byPolicy: alternate,
    }),
    { minLength: exchanges.length, maxLength: exchanges.length },
  ),
  bindings: fc.array(binding, { minLength: 15, maxLength: 30 }),
  messages: fc.array(message, { minLength: 40, maxLength: 40 }),
});

async function routeOf({ run }: Stage, ...words: readonly string[]) {
  const { code, stdout, stderr } = await run(...words, '-o', 'json');
  const route = (JSON.parse(stdout || '{}') as ExchangeDescription).route ?? expect.unreachable(stderr);
  expect(code, stderr).toBe(route.outcome === 'unknown' ? 69 : 0);
  return route;
}

/** Publishes a message, and empties the queues. Returns those that had a message. */
async function reachedBy(
  { channel }: Stage,
  among: readonly string[],
  exchange: string,
  routingKey: string,
  headers = {},
) {
  channel.publish(exchange, routingKey, Buffer.from('x'), { headers });
  await channel.waitForConfirms();
  const counts = await Promise.all(among.map((queue) => channel.purgeQueue(queue)));
  // More than one means that a look has published something.
  expect(counts.filter(({ messageCount }) => messageCount > 1)).toEqual([]);
  return among.filter((_, at) => counts[at]?.messageCount === 1);
}

/** Compares predictions with real messages on `count` topologies. The commands take longer, so they get only the longest route of each. */
export async function drawnTopologies(stage: Stage, count: number): Promise<void> {
  const { api, channel, vhost } = stage;
  const seen = new Set<string>();
  for (const queue of queues) await channel.assertQueue(queue);
  for (const drawn of await fc.sample(fc.noBias(topology), seeded(count))) {
    for (const [at, { type, byArgument, byPolicy }] of drawn.declared.entries()) {
      const name = `x${at}`;
      await channel.deleteExchange(name);
      const definition = { 'alternate-exchange': byPolicy };
      const pattern = byPolicy === undefined ? '^none$' : `^${name}$`;
      await api('PUT', `policies/${vhost}/${name}`, {
        pattern,
        definition: byPolicy === undefined ? { 'max-length': 1 } : definition,
      });
      await channel.assertExchange(name, type, { arguments: { 'alternate-exchange': byArgument } });
    }
    for (const { source, destination, pattern, mode, wanted } of drawn.bindings) {
      const args = { ...wanted, ...(mode && { 'x-match': mode }) };
      if (queues.includes(destination)) await channel.bindQueue(destination, source, pattern, args);
      else await channel.bindExchange(destination, source, pattern, args);
    }
    const reader = new RouteReader(stage.client, vhost);
    const story = (envelope: object) => JSON.stringify({ ...envelope, ...drawn, messages: undefined });
    const sent = [];
    for (const { exchange, routingKey, headers: own, CC, BCC } of drawn.messages) {
      const envelope = { exchange, routingKey, headers: { ...own, ...(CC && { CC }), ...(BCC && { BCC }) } };
      const steps = await traceRoute(reader, envelope);
      const reached = await reachedBy(stage, queues, exchange, routingKey, envelope.headers);
      expect(queuesAlong(steps, 'routes'), story(envelope)).toEqual(reached);
      const hops = steps.flatMap((step) => step.hops);
      expect(hops.filter(({ state }) => state !== 'routes')).toEqual([]);
      seen.add(reached.length > 0 ? 'routed' : 'unroutable');
      for (const { via, destination_type: kind } of hops) seen.add(`${via} to ${kind}`);
      if (exchange !== '') sent.push({ envelope, reached, hops });
    }
    const [longest = expect.unreachable()] = sent.toSorted((one, other) => other.hops.length - one.hops.length);
    const { envelope, reached, hops } = longest;
    const options = [`--routing-key=${envelope.routingKey}`, '--headers', JSON.stringify(envelope.headers)];
    const [described, dry] = await Promise.all([
      routeOf(stage, 'describe-exchange', envelope.exchange, ...options),
      routeOf(stage, 'publish_message', '--exchange', envelope.exchange, ...options, '--dry-run'),
    ]);
    expect(described, story(envelope)).toMatchObject({ queues: reached, hops, router: { not_asked_because: null } });
    expect(dry).toEqual(described);
    for (const queue of queues) expect((await channel.checkQueue(queue)).messageCount).toBe(0);
  }
  const kinds = ['binding to queue', 'binding to exchange', 'alternate to exchange', 'queue-name to queue'];
  expect(seen).toEqual(new Set(['routed', 'unroutable', ...kinds]));
}

/** Removes the bindings of a queue from the node's topic index, which the list of bindings does not come from. */
async function removeFromIndex({ evaluate }: Stage, queue: string): Promise<void> {
  // Only the process that owns a table of Khepri may change it.
  await evaluate(`
    Has = fun(Term, Text) -> binary:match(term_to_binary(Term), Text) =/= nomatch end,
    [begin
      Remove = fun(State) -> ets:delete_object(T, Row), State end,
      case ets:info(T, protection) of public -> Remove(ok); _ -> sys:replace_state(ets:info(T, owner), Remove) end,
      ok
    end || T <- ets:all(), Has(ets:info(T, name), <<"_topic_">>), ets:info(T, protection) =/= private,
      Row <- ets:tab2list(T), Has(Row, <<"${queue}">>)].`);
}

export async function brokenBinding(stage: Stage): Promise<void> {
  const { channel, run } = stage;
  const among = ['missing-from-index', 'rest'];
  await channel.assertExchange('unrouted', 'fanout');
  await channel.assertExchange('events', 'topic', { alternateExchange: 'unrouted', autoDelete: true });
  for (const queue of among) await channel.assertQueue(queue);
  await channel.bindQueue('rest', 'unrouted', '');
  await channel.bindQueue('missing-from-index', 'events', 'order.#');
  await channel.bindQueue('rest', 'events', 'invoice.#');
  await removeFromIndex(stage, 'missing-from-index');
  const look = ['describe-exchange', 'events', '--routing-key', 'order.paid'];
  expect(await reachedBy(stage, among, 'events', 'order.paid')).toEqual(['rest']);
  expect((await routeOf(stage, ...look, '--api-only')).queues).toEqual(['missing-from-index']);
  expect(await routeOf(stage, ...look)).toMatchObject({
    queues: ['rest'],
    hops: [{ destination: 'missing-from-index', state: 'broken' }, { via: 'alternate' }, { destination: 'rest' }],
  });
  const { stdout } = await run(...look);
  expect(stdout).toContain('events → queue missing-from-index with key order.# is listed, but does not route');
  expect(stdout).toContain('Exchange events is deleted with its last binding');
  const advised = [...stdout.matchAll(/ (\w+_binding) -p \S+ (.*)/g)];
  expect(advised.map(([, command]) => command)).toEqual(['delete_binding', 'declare_binding']);
  for (const [, command = '', options = ''] of advised)
    expect(await run(command, ...options.replaceAll("'", '').split(' '))).toMatchObject({ code: 0 });
  expect((await routeOf(stage, ...look)).queues).toEqual(['missing-from-index']);
  expect(await reachedBy(stage, among, 'events', 'order.paid')).toEqual(['missing-from-index']);
}

/** Needs the plugin rabbitmq_consistent_hash_exchange. */
export async function hashRing(stage: Stage): Promise<void> {
  const among = ['shard0', 'shard1', 'shard2'];
  await stage.channel.assertExchange('ring', 'x-consistent-hash');
  for (const queue of among) {
    await stage.channel.assertQueue(queue);
    await stage.channel.bindQueue(queue, 'ring', '1');
  }
  const look = (key: string, ...more: string[]) =>
    routeOf(stage, 'describe-exchange', 'ring', '--routing-key', key, ...more);
  expect(await look('a', '--api-only')).toMatchObject({ outcome: 'unknown', queues: [], possible_queues: among });
  for (const key of ['a', 'b', 'c', 'd']) {
    const route = await look(key);
    expect(route).toMatchObject({ outcome: 'routed', queues: await reachedBy(stage, among, 'ring', key) });
  }
}

/** Needs the plugin rabbitmq_recent_history_exchange, which would give a new queue whatever was routed before. */
export async function recentHistory(stage: Stage): Promise<void> {
  const { channel } = stage;
  await channel.assertExchange('front', 'direct');
  await channel.assertExchange('history', 'x-recent-history');
  await channel.bindExchange('history', 'front', 'kept');
  const look = (key: string) => routeOf(stage, 'describe-exchange', 'front', '--routing-key', key);
  expect(await look('kept')).toMatchObject({
    outcome: 'unknown',
    router: { node: null, not_asked_because: expect.stringContaining('side effects') },
  });
  expect(await look('other')).toMatchObject({ outcome: 'unroutable', router: { not_asked_because: null } });
  // Only the router's own walk comes to the alternate exchange of a binding that does not route.
  await channel.assertExchange('hidden', 'topic', { alternateExchange: 'history' });
  await channel.assertQueue('lost-before-history');
  await channel.bindQueue('lost-before-history', 'hidden', '#');
  await removeFromIndex(stage, 'lost-before-history');
  const { router } = await routeOf(stage, 'describe-exchange', 'hidden', '--routing-key', 'a');
  expect(router.not_asked_because).toContain('side effects');
  await channel.assertQueue('latecomer');
  await channel.bindQueue('latecomer', 'history', '');
  expect(await reachedBy(stage, ['latecomer'], 'history', '')).toEqual(['latecomer']);
}
