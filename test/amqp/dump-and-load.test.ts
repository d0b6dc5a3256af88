import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, expect, it, vi } from 'vitest';
import { countQueue } from '../../src/amqp/count-queue.ts';
import { DumpFile } from '../../src/amqp/dump-file.ts';
import type { Message } from '../../src/amqp/message.ts';
import { chooseEndpoint, openAmqp, parseAmqpUrl } from '../../src/amqp/open.ts';
import type { AmqpSession, Delivery, PublishOutcome } from '../../src/amqp/session.ts';
import dumpMessages from '../../src/commands/dump-messages.ts';
import loadMessages from '../../src/commands/load-messages.ts';
import { type CliError, FileError } from '../../src/errors.ts';
import { administrator, fakeApi, runCommand } from '../commands/fakes.ts';

vi.mock('../../src/amqp/open.ts', async (original) => ({ ...(await original<object>()), openAmqp: vi.fn() }));
vi.mock('node:timers/promises', () => ({ setTimeout: async () => {} }));

let steps: string[];
let file: string;
beforeEach(() => {
  vi.restoreAllMocks();
  steps = [];
  file = join(mkdtempSync(join(tmpdir(), 'rabbitctl-messages-')), 'dump');
});

/** A queue of 2,500 messages. */
function fakeSession(overrides: Partial<AmqpSession> = {}): void {
  let tag = 0;
  const next = (): Delivery => {
    return { tag: ++tag, redelivered: false, size: 0, exchange: '', routingKey: '', properties: {}, body: Buffer.of() };
  };
  const session: Partial<AmqpSession> = {
    failed: new Promise(() => {}),
    count: async () => ({ ready: 2500 - tag, consumers: 0 }),
    consume: async (_, { prefetch }, receive) => {
      for (let sent = 0; sent < prefetch; sent++) receive(next());
      return async () => {};
    },
    hold: () => {},
    ack: (last) => steps.push(`ack ${last}`),
    flushAcks: async () => {},
    requeue: (last) => steps.push(`requeue ${last}`),
    close: async () => true,
    ...overrides,
  };
  vi.mocked(openAmqp).mockResolvedValue(session as AmqpSession);
}

const remove = () =>
  runCommand(dumpMessages, {
    args: { queue: 'q' },
    flags: { remove: true, quiet: true, file },
    answers: { ...administrator, 'GET connections': [], 'GET queues/%2F/q': { name: 'q', type: 'classic' } },
  });

it('dump-messages acknowledges only what fsync has confirmed, and returns the rest', async () => {
  fakeSession();
  vi.spyOn(DumpFile.prototype, 'sync').mockImplementation(async () => {
    await new Promise(setImmediate);
    if (steps.length > 0) throw new FileError('EIO');
    steps.push(`synced ${readFileSync(file, 'utf8').split('\n').length - 1}`);
  });
  expect((await remove()).error).toMatchObject({ exitCode: 74, details: { written: 2500, removed: 2000 } });
  expect(steps).toEqual(['synced 2000', 'ack 16', 'ack 2000', 'requeue 2500']);
});

it.each([
  [{ remove: true }, 69],
  [{}, 69],
])('dump-messages with %j names the delayed messages that stay', async (flags, exitCode) => {
  fakeSession();
  const counts = { messages: 2503, messages_ready: 2500, messages_unacknowledged: 0, messages_delayed: 3 };
  const { error, notes } = await runCommand(dumpMessages, {
    args: { queue: 'q' },
    flags: { ...flags, yes: true, quiet: true, file },
    answers: {
      ...administrator,
      ...{ 'GET connections': [], 'GET operator-policies/%2F': [], 'GET policies/%2F': [] },
      'GET queues/%2F/q': { name: 'q', type: 'quorum', arguments: { 'x-delivery-limit': -1 } },
      'GET queues/%2F': [{ name: 'q', ...counts }],
    },
  });
  expect((error as CliError | undefined)?.exitCode).toBe(exitCode);
  expect(`${error}${notes}`).toContain('3 delayed messages');
  expect(readFileSync(file, 'utf8').split('\n')).toHaveLength(2501);
});

it('dump-messages asks for few large messages at a time, and names a foreign user_id once', async () => {
  const prefetches: number[] = [];
  const delivery = { tag: 1, redelivered: false, size: 50_000, exchange: '', routingKey: '', body: Buffer.of() };
  fakeSession({
    consume: async (_, { prefetch }, receive) => {
      prefetches.push(prefetch);
      for (let sent = 0; sent < prefetch; sent++) receive({ ...delivery, properties: { user_id: 'ann' } });
      return async () => {};
    },
    hold: (isHeld) => expect(isHeld).toBe(false),
  });
  expect((await remove()).notes).toEqual([expect.stringContaining('message 1 has the user_id "ann"')]);
  expect([Math.max(...prefetches), readFileSync(file, 'utf8').split('\n').length - 1]).toEqual([111, 2500]);
});

it('dump-messages --remove holds few messages with large headers, and names the limit for AMQP 1.0', async () => {
  let tag = 0;
  const delivery = {
    redelivered: false,
    size: 60_000,
    exchange: '',
    routingKey: '',
    properties: {},
    body: Buffer.of(),
  };
  fakeSession({
    consume: async (_, { prefetch }, receive) => {
      for (let sent = 0; sent < prefetch; sent++) receive({ ...delivery, tag: ++tag });
      return async () => {};
    },
  });
  const answers = { ...administrator, 'GET queues/%2F/q': { type: 'classic', messages: 2500, message_bytes: 2500 } };
  const { notes } = await runCommand(dumpMessages, {
    args: { queue: 'q' },
    flags: { remove: true, file, limit: 200 },
    answers,
  });
  expect(steps).toEqual(['ack 16', 'ack 93', 'ack 186', 'ack 200']);
  expect(notes).toEqual([expect.stringContaining('its copy lacks subject')]);
});

it('dump-messages needs a confirmation for a large queue if it cannot measure the memory', async () => {
  fakeSession({ count: async () => ({ ready: 1e6, consumers: 0 }) });
  const answers = { 'GET queues/%2F/q': { type: 'classic', messages: 1e6, message_bytes: 1e9 } };
  const { error } = await runCommand(dumpMessages, {
    args: { queue: 'q' },
    flags: { file },
    answers,
    confirm: async () => false,
  });
  expect(error?.message).toBe('not confirmed, so nothing was read');
});

it('dump-messages fails if the broker may have missed the last acknowledgement', async () => {
  fakeSession({ close: async () => false });
  expect((await remove()).error).toMatchObject({ exitCode: 69, hint: expect.stringContaining('keep it') });
});

it('dump-messages ends when other consumers have emptied the queue', async () => {
  let ready = 5;
  fakeSession({
    count: async () => ({ ready, consumers: 1 }),
    consume: async () => {
      ready = 0;
      return async () => {};
    },
  });
  expect(await remove()).toMatchObject({ error: { exitCode: 69, message: expect.stringContaining('has 1 consumer') } });
});

it('does not take the zeros of a quorum queue without a leader for its count', async () => {
  const count = (answers: number[], overHttp: object) =>
    countQueue(
      { count: async () => ({ ready: answers.shift() ?? 0, consumers: 0 }) } as unknown as AmqpSession,
      {
        api: fakeApi({
          'GET queues/%2F/q': { ...overHttp, messages_ready: 0 },
          'GET queues/%2F': [{ name: 'q', ...overHttp }],
        }),
      },
      '/',
      { name: 'q', type: 'quorum' },
    );
  expect(await count([0, 7], { state: 'running' })).toMatchObject({ ready: 7 });
  expect(await count([0, 0, 0, 0, 7], { state: 'running', messages_ready: 5 })).toMatchObject({ ready: 7 });
  expect(await count([], { state: 'running', messages_ready: 0 })).toMatchObject({ ready: 0 });
  await expect(count([], { state: 'minority' })).rejects.toThrow('does not report its messages');
});

const routesTo = (...queues: readonly { readonly name: string }[]) => ({
  'GET exchanges/%2F/e': {},
  'GET exchanges/%2F': [{ name: 'e', type: 'direct' }],
  'GET bindings/%2F': queues.map(({ name }) => ({
    source: 'e',
    routing_key: name,
    destination: name,
    destination_type: 'queue',
  })),
  'GET queues/%2F': queues,
  'GET policies/%2F': [],
  'GET operator-policies/%2F': [],
});

it.each([
  ['a file', {}, 0, 0, 69],
  ['a file', { 'dry-run': true }, 0, 0, 69],
  ['a file', { 'allow-message-loss': true }, 0, 3, undefined],
  ['a file', { 'allow-message-loss': true, 'dry-run': true }, 0, 0, undefined],
  ['a file', { 'from-line': 2, 'dry-run': true }, 0, 0, undefined],
  ['a file', {}, 1, 2, 69],
  ['a file', { 'dry-run': true }, 1, 0, undefined],
  ['stdin', {}, 0, 2, 69],
  ['stdin', { 'dry-run': true }, 0, 0, 69],
])(
  'loading %s with %j into a short queue with %i consumers sends it %i messages',
  async (source, flags, consumers, sent, code) => {
    let ready = 1;
    fakeSession({
      count: async () => ({ ready, consumers }),
      publish: async ({ routingKey }) => {
        if (routingKey === 'short') ready++;
        return 'confirmed';
      },
    });
    const keys = ['short', 'long', 'long', 'short', 'short'];
    writeFileSync(file, keys.map((key) => JSON.stringify({ version: 1, routing_key: key, payload: '' })).join('\n'));
    const queues = [
      { name: 'short', type: 'classic', arguments: { 'x-max-length': 3 } },
      { name: 'long', type: 'classic' },
    ];
    const answers = { ...administrator, ...routesTo(...queues) };
    const input = source === 'stdin' ? { stdin: readFileSync(file) } : { args: { file } };
    const { error } = await runCommand(loadMessages, { ...input, flags: { exchange: 'e', ...flags }, answers });
    expect([ready - 1, error?.exitCode]).toEqual([sent, code]);
    if (code) expect(error?.hint).toMatch(sent ? /4 messages were loaded/ : /"short".*drops about 1 of its oldest/);
  },
);

it('a dry run of load-messages fails at the line at which the load would', async () => {
  fakeSession();
  writeFileSync(file, '{"version":1,"payload":"a"}\nbroken');
  const answers = { ...administrator, ...routesTo() };
  const flags = { exchange: 'e', 'dry-run': true };
  const { error } = await runCommand(loadMessages, { args: { file }, flags, answers });
  expect(error).toMatchObject({ exitCode: 65, message: expect.stringContaining(`line 2 of ${file}`) });
});

it('load-messages names the first refused line, even if its answer comes after a later error', async () => {
  const publish = ({ body }: Message) =>
    new Promise<PublishOutcome>((resolve) =>
      String(body) === 'b' ? setTimeout(resolve, 20, 'refused') : resolve('confirmed'),
    );
  fakeSession({ publish });
  const [a, b, c] = ['a', 'b', 'c'].map((payload) => JSON.stringify({ version: 1, payload }));
  writeFileSync(file, `${a}\r\n\r\n${b}\n${c}\nbroken`);
  const answers = { ...administrator, ...routesTo() };
  const { error } = await runCommand(loadMessages, { args: { file }, flags: { exchange: 'e' }, answers });
  expect(error).toMatchObject({
    message: `line 3 of ${file}: the broker refused the message`,
    details: { loaded: 2, next_line: 3 },
  });
});

it('AMQP never drops TLS unasked, and its URL takes no password', () => {
  const listeners = [
    ...['a', 'c'].map((node) => ({ node, protocol: 'amqp', ip_address: '/run/amqp.sock', port: 0 })),
    { node: 'a', protocol: 'amqp', port: 5673 },
    { node: 'b', protocol: 'amqp/ssl', port: 5674 },
  ];
  const origin = (url: string, node: string) => chooseEndpoint({ url }, node, listeners).origin;
  expect([origin('http://mq', 'a'), origin('http://mq', 'b'), origin('https://[::1]', 'hidden')]).toEqual([
    'amqp://mq:5673',
    'amqps://mq:5674',
    'amqps://[::1]:5671',
  ]);
  expect(() => origin('http://mq', 'c')).toThrow('c accepts AMQP only on the socket /run/amqp.sock');
  expect(() => origin('https://mq', 'a')).toThrow('only without TLS');
  expect(() => parseAmqpUrl('amqp://ann:HUSH@mq')).toThrow(/^--amqp-url takes (?!.*HUSH)/);
});
