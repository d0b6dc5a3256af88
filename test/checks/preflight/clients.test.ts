import { expect, test } from 'vitest';
import { clients, declarations } from '../../../src/checks/preflight/clients.ts';
import { Unavailable } from '../../../src/errors.ts';
import { type Answers, three, upgradeTo, verdictLines } from './surveys.ts';

const amqplib = (version: string) => ({ protocol: 'AMQP 0-9-1', client_properties: { product: 'amqplib', version } });

test.each([
  [amqplib('0.10.6'), '4.1.0', /^blocker: .*app from web1 \(amqplib 0\.10\.6\) \[refused-clients\]$/],
  [amqplib('0.10.7'), '4.1.0', /^ok/],
  [{ ...amqplib('0.10.6'), frame_max: 8192 }, '4.1.0', /^ok/],
  [{ protocol: 'AMQP 1-0', frame_max: 512 }, '4.1.0', /^ok/],
  [{ protocol: 'AMQP 1-0' }, '4.2.0', /^warning: AMQP 1\.0 messages/],
  [{}, '4.1.0', /^warning: .*no details on 1 of its connections$/],
])('%j with %s', async (connection, target, verdict) => {
  const answers = { connections: [{ user: 'app', peer_host: 'web1', ...connection }] };
  expect(verdictLines(await clients(three({ answers }), upgradeTo(target)))).toEqual([expect.stringMatching(verdict)]);
});

test.each([
  [300, 2047, '', /^blocker: .*more than 256 channels.*channel_max = 2047.*app from web1 \[refused-clients\]$/],
  [300, 2047, undefined, /^warning: .*more than 256 channels/],
  [256, 2047, '', /^warning: .*200 to 256 channels.*app from web1/],
  [199, 2047, '', /^ok/],
  [300, 0, '', /^ok/],
  [300, 2047, 'channel_max = 2047', undefined],
  [300, 2047, 'max_channels_per_connection = 500', undefined],
])('a patch upgrade to 4.4.1 with %i of %i channels and the settings %j', async (channels, limit, conf, verdict) => {
  const connections = [{ user: 'app', peer_host: 'web1', protocol: 'AMQP 0-9-1', channels, channel_max: limit }];
  const files = conf === undefined ? undefined : { 'rabbitmq.conf': conf, 'advanced.config': '', enabled_plugins: '' };
  const found = await clients(three({ version: '4.4.0', files, answers: { connections } }), upgradeTo('4.4.1'));
  expect(verdictLines(found)).toEqual(verdict ? [expect.stringMatching(verdict)] : []);
});

test('reports only the refusals that the upgrade brings, also for server-named queues', async () => {
  const queue = (name: string, version: number) => ({
    name,
    vhost: '/',
    durable: true,
    arguments: { 'x-queue-version': version },
  });
  const facts = three({ answers: { queues: [queue('old', 1), queue('new', 2), queue('amq.gen-1', 1)] } });
  expect(verdictLines(await declarations(facts, upgradeTo('4.3.6')))).toEqual([
    expect.stringContaining('blocker: 4.3.6 refuses to declare queue old, queue "amq.gen-1": x-queue-version'),
  ]);
  expect(await declarations(facts, upgradeTo('4.2.9'))).toMatchObject([{ level: 'ok' }]);
});

test.each([clients, declarations])(
  'a failed query blocks, and a new package of the same version asks nothing: %#',
  async (check) => {
    const error = new Unavailable('cut short');
    const facts = three({ answers: { connections: error, queues: error } });
    expect(verdictLines(await check(facts, upgradeTo('4.2.9')))).toEqual([
      'blocker: could not be checked: cut short [refused-clients]',
    ]);
    expect(await check(facts, upgradeTo('4.0.5'))).toEqual([]);
  },
);

const warningsOf = async (version: string, target: string, answers: Answers) =>
  verdictLines(await declarations(three({ version, answers }), upgradeTo(target))).filter(
    (line) => !line.startsWith('ok'),
  );

test.each([
  ['topic', '#.a.#.b.#', '4.3.1', '4.3.5', /refuses to declare binding #\.a\.#\.b\.# from x to q in shop: .*two #/],
  ['topic', '#.a.#.b.#', '4.2.5', '4.3.4', undefined],
  ['topic', '#.a.#.b#', '4.3.1', '4.3.5', undefined],
  ['direct', '#.a.#.b.#', '4.3.1', '4.3.5', undefined],
  ['x-consistent-hash', '10001', '4.2.5', '4.2.6', /at most 10000/],
  ['x-consistent-hash', '10000', '4.2.5', '4.2.6', undefined],
  ['direct', '10001', '4.2.5', '4.2.6', undefined],
])('a %s binding %s, from %s to %s', async (type, key, from, to, warning) => {
  const exchanges = [
    { vhost: 'shop', name: 'x', type },
    { vhost: '/', name: 'x', type: 'topic' },
  ];
  const bindings = [{ vhost: 'shop', source: 'x', destination: 'q', routing_key: key }];
  expect(await warningsOf(from, to, { exchanges, bindings })).toEqual(warning ? [expect.stringMatching(warning)] : []);
});

test.each(['4.2.5', '4.2.9'])('blocks for a binding to direct reply-to, which %s may have', async (from) => {
  const bindings = [{ vhost: '/', source: 'x', destination: 'amq.rabbitmq.reply-to.a.b', routing_key: 'k' }];
  expect(await warningsOf(from, '4.3.0', { bindings })).toEqual([
    expect.stringMatching(/^blocker: .*reply-to.*delete its exchange/),
  ]);
});

const link = (value: object) => ({ parameters: [{ vhost: '/', name: 'it', value }] });
const policy = (definition: object, more = {}) => ({ policies: [{ name: 'it', pattern: '.', definition, ...more }] });
const queueWith = (args: object) => ({ queues: [{ name: 'it', type: 'classic', durable: true, arguments: args }] });

test.each([
  ['4.3.1', '4.3.6', queueWith({ 'x-consumer-timeout': 5 }), /refuses to declare queue it/],
  ['3.13.7', '4.2.5', queueWith({ 'x-dead-letter-exchange': '' }), /x-death.*queue it$/],
  ['3.13.7', '4.0.5', policy({ 'dead-letter-exchange': 'retry' }), /x-death.*policy it$/],
  ['4.0.5', '4.2.5', policy({ 'dead-letter-exchange': 'retry' }), undefined],
  ['4.2.5', '4.3.6', policy({ 'consumer-timeout': 5 }), /consumer-timeout.*policy it$/],
  ['4.2.5', '4.3.6', policy({ 'consumer-timeout': 5 }, { 'apply-to': 'quorum_queues' }), undefined],
  ['3.12.13', '3.13.7', link({ 'dest-uri': ['amqp://a', 'amqps://u:secret@b'] }), /^(?!.*secret).*TLS.*parameter it$/],
  ['3.12.13', '3.13.7', link([{ upstream: 'a', uri: 'amqps://b' }]), /TLS/],
  ['3.12.13', '3.13.7', link({ uri: 'amqps://b?cacertfile=/ca&verify=verify_peer' }), undefined],
  ['3.13.7', '4.0.5', link({ uri: 'amqps://b' }), undefined],
])('from %s to %s with %j', async (from, to, answers, warning) => {
  expect(await warningsOf(from, to, answers)).toEqual(warning ? [expect.stringMatching(warning)] : []);
});
