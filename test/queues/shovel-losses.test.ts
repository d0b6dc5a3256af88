import { expect, it } from 'vitest';
import type { Cluster } from '../../src/cluster/cluster.ts';
import { NotPermitted } from '../../src/errors.ts';
import { type ShovelOptions, shovelLosses } from '../../src/queues/rules/shovel-losses.ts';
import { type Answers, fakeApi } from '../commands/fakes.ts';

const queue = (name: string, messages: number, args = {}, type = 'classic') => ({
  name,
  vhost: '/',
  type,
  arguments: args,
  state: 'running',
  messages,
  messages_ready: messages,
});
const refusing = { 'x-max-length': 10, 'x-overflow': 'reject-publish' };
const queues = [
  ...[queue('failed', 50), queue('idle', 0), queue('limited', 50, {}, 'quorum'), queue('orders', 0)],
  ...[queue('short', 20, { 'x-max-length': 30 }), queue('strict', 0, refusing)],
];
const binding = (source: string, routing_key: string, destination: string) => ({
  source,
  routing_key,
  destination,
  destination_type: 'queue' as const,
});
const world: Answers = {
  ...Object.fromEntries(queues.map((one) => [`GET queues/%2F/${one.name}`, one])),
  'GET queues/%2F': queues,
  'GET policies/%2F': [],
  'GET operator-policies/%2F': [],
  'GET exchanges/%2F': [
    { name: 'events', type: 'direct' },
    { name: 'safe', type: 'direct', arguments: { 'alternate-exchange': 'rest' } },
    { name: 'rest', type: 'fanout' },
  ],
  'GET bindings/%2F': [
    binding('events', 'order', 'orders'),
    binding('events', 's', 'short'),
    binding('rest', '', 'orders'),
  ],
};
const valueWith = (settings: object) => ({
  'src-uri': 'amqp://',
  'src-queue': 'failed',
  'dest-uri': 'amqp://',
  ...settings,
});

async function judge(settings: object, rabbitmq = '4.2.5', answers: Answers = {}, options: ShovelOptions = {}) {
  const stdout = `queue ${btoa('/\0limited')} 50 0\nqueues_asked\n`;
  const node = { name: 'rabbit@mq1', tool: async () => ({ code: 0, stdout, stderr: '' }) };
  const api = fakeApi({ ...world, ...answers });
  const cluster = { api, nodes: [node], answering: async () => node, version: async () => ({ rabbitmq }) };
  const losses = await shovelLosses(
    cluster as unknown as Cluster,
    '/',
    { name: 's', value: valueWith(settings) },
    options,
  );
  return losses.map(({ object, effect }) => `${object}: ${effect}`).join('\n');
}

const via = (exchange: string, key?: string) => ({ 'dest-exchange': exchange, 'dest-exchange-key': key });
const typo = via('events', 'orders');
const toStrict = { 'src-queue': 'limited', 'dest-queue': 'strict' };

it.each<[object, RegExp]>([
  [typo, /"failed".*50 messages would be dropped.*routing key "orders" to no queue/],
  [{ ...typo, 'dest-uri': 'amqp://u:p@mq1:5672/%2f' }, /50 messages would be dropped/],
  [{ ...typo, 'src-uri': 'amqp://west' }, /all its messages are dropped/],
  [via('', 'nobody'), /would be dropped/],
  [via('events'), /may be dropped.*its own routing key/],
  [{ ...via('missing'), 'src-queue': 'limited' }, /delivery limit of 20.*does not exist/],
  [{ 'dest-queue': 'short' }, /"short".*drops about 40 of its oldest/],
  [via('events', 's'), /"short".*drops about 40 of its oldest/],
  [toStrict, /about 40 of 50 messages would pass its delivery limit of 20/],
])('a shovel with %j loses messages', async (settings, text) => {
  expect(await judge(settings)).toMatch(text);
});

it.each<object>([
  via('events', 'order'),
  via('safe'),
  via('missing'),
  { 'dest-queue': 'new' },
  { 'dest-queue': 'strict' },
  { 'dest-queue': 'short', 'src-delete-after': 10 },
  { ...typo, 'src-queue': 'idle' },
  { ...typo, 'src-queue': 'new' },
  { ...typo, 'dest-uri': 'amqp://west' },
  { ...toStrict, 'ack-mode': 'no-ack' },
])('a shovel with %j passes', async (settings) => {
  expect(await judge(settings)).toBe('');
});

it.each([
  ['3.13.7', false],
  ['4.3.6', false],
  ['4.4.2', true],
])('on %s, refusals use up the default delivery limit: %s', async (version, loses) => {
  expect((await judge(toStrict, version)) !== '').toBe(loses);
});

it('an unchanged shovel, and a binding that comes with the shovel, lose nothing', async () => {
  expect(await judge(typo, '4.2.5', { 'GET parameters/shovel/%2F/s': { value: valueWith(typo) } })).toBe('');
  const added = { exchanges: [], bindings: [binding('events', 'orders', 'orders')] };
  expect(await judge(typo, '4.2.5', {}, { added })).toBe('');
});

it('a destination that the login may not see is no pass', async () => {
  expect(await judge(typo, '4.2.5', { 'GET bindings/%2F': new NotPermitted('no') })).toContain('could not be checked');
});
