import { describe, expect, it } from 'vitest';
import { ApiUnavailable } from '../../src/api/errors.ts';
import { jsonText } from '../../src/cli/flags/input.ts';
import { pattern } from '../../src/cli/flags/topology.ts';
import declareBinding from '../../src/commands/declare_binding.ts';
import declareExchange from '../../src/commands/declare_exchange.ts';
import declareQueue from '../../src/commands/declare_queue.ts';
import deleteBinding from '../../src/commands/delete_binding.ts';
import deleteExchange from '../../src/commands/delete_exchange.ts';
import getMessages from '../../src/commands/get_messages.ts';
import publishMessage from '../../src/commands/publish_message.ts';
import { NotFound, NotPermitted, UsageError } from '../../src/errors.ts';
import { requests, rowsOf, runCommand } from './fakes.ts';

const crash = new ApiUnavailable('server', 'mq1 failed to answer: HTTP 500', { reached: true, status: 500 });

describe('a refusal that the server cannot encode because of a non-ASCII name', () => {
  const flags = { durable: true };

  it('reports that the queue exists with other properties', async () => {
    const answers = { 'PUT queues/%2F/%C3%BC': crash, 'GET queues/%2F/%C3%BC': {} };
    const { error } = await runCommand(declareQueue, { args: { name: 'ü' }, flags, answers });
    expect(error).toMatchObject({ exitCode: 65, message: 'queue "ü" already exists with different properties' });
  });

  it('reports a refusal if the object does not exist', async () => {
    const answers = { 'PUT exchanges/%2F/%C3%BC': crash };
    const { error } = await runCommand(declareExchange, { args: { name: 'ü' }, flags, answers });
    expect(error).toMatchObject({ exitCode: 65, message: 'exchange "ü" was refused' });
  });

  it('counts as a server failure for other names', async () => {
    const answers = { 'PUT queues/%2F/u': crash, 'GET queues/%2F/u': {} };
    const { error } = await runCommand(declareQueue, { args: { name: 'u' }, flags, answers });
    expect(error).toBe(crash);
  });

  it('says which end of a binding is missing', async () => {
    const ends = { source: 'e', destination: 'ü', 'destination-type': 'queue' };
    const post = { 'POST bindings/%2F/e/e/q/%C3%BC': crash };
    const none = await runCommand(declareBinding, { flags: ends, answers: post });
    expect(none.error?.message).toBe('There is no exchange "e"');
    const half = await runCommand(declareBinding, { flags: ends, answers: { ...post, 'GET exchanges/%2F/e': {} } });
    expect(half.error?.message).toBe('There is no queue "ü"');
  });
});

it('does not delete an exchange or binding whose name has a line break: the server would delete another', async () => {
  const exchange = await runCommand(deleteExchange, { args: { name: 'orders\n' }, flags: { 'dry-run': false } });
  expect([exchange.error?.message, requests(exchange.seen)]).toEqual([
    expect.stringContaining('read the name as "orders"'),
    [],
  ]);
  const place = 'bindings/%2F/e/e/q/q%0A';
  const answers = { [`GET ${place}`]: [{ routing_key: '', properties_key: '~' }] };
  const flags = { source: 'e', destination: 'q\n', 'destination-type': 'queue', 'dry-run': false };
  const binding = await runCommand(deleteBinding, { flags, answers });
  expect([binding.error?.exitCode, requests(binding.seen)]).toEqual([65, [`GET ${place}`]]);
});

describe('deleting by pattern', () => {
  const list = { 'GET exchanges/%2F': ['', 'amq.direct', 'a1', 'a2', 'a3', 'b'].map((name) => ({ name })) };
  const flags = { pattern: /^a/, 'dry-run': false };
  const yes = async () => true;

  it('touches nothing when the answer is no', async () => {
    const given = { flags, answers: list, confirm: async () => false };
    const { result, seen, notes } = await runCommand(deleteExchange, given);
    expect([rowsOf(result), requests(seen), notes]).toEqual([[], ['GET exchanges/%2F'], ['Nothing was deleted.']]);
  });

  it('leaves out what another user has deleted meanwhile', async () => {
    const answers = { ...list, 'DELETE exchanges/%2F/a1': undefined, 'DELETE exchanges/%2F/a3': undefined };
    const { result } = await runCommand(deleteExchange, { flags, answers, confirm: yes });
    expect(rowsOf(result)).toEqual([['a1'], ['a3']]);
  });

  it('reports its progress if a deletion fails', async () => {
    const answers = {
      ...list,
      'DELETE exchanges/%2F/a1': undefined,
      'DELETE exchanges/%2F/a2': new NotPermitted('no'),
    };
    const { error } = await runCommand(deleteExchange, { flags, answers, confirm: yes });
    expect(error).toMatchObject({
      exitCode: 77,
      message: '"a2" could not be deleted: no',
      hint: '1 of 3 were deleted before the error.',
      details: { deleted: ['"a1"'] },
    });
  });

  it('escapes control characters in names', async () => {
    const asked: string[] = [];
    const confirm = async (question: string) => asked.push(question) === 0;
    await runCommand(deleteExchange, { flags, answers: { 'GET exchanges/%2F': [{ name: 'a\u001b[2K' }] }, confirm });
    expect(asked[0]).not.toContain('\u001b');
  });

  it('refuses an empty pattern', async () => {
    await expect(pattern.parse('', {} as never, { name: 'pattern' } as never)).rejects.toThrow(UsageError);
  });

  it('lists at most twenty names in its prompt', async () => {
    const many = Array.from({ length: 30 }, (_, index) => ({ name: `a${index}` }));
    const asked: string[] = [];
    const confirm = async (question: string) => asked.push(question) === 0;
    await runCommand(deleteExchange, { flags, answers: { 'GET exchanges/%2F': many }, confirm });
    expect(asked[0]?.split('\n').slice(-2)).toEqual([
      '  and 10 more (--dry-run lists all)',
      'Delete these 30 exchanges?',
    ]);
  });
});

describe('delete_binding', () => {
  const flags = { source: 'e', destination: 'q', 'destination-type': 'queue', 'routing-key': 'k' };
  const between = 'GET bindings/%2F/e/e/q/q';

  it('finds the binding by its arguments, in any order', async () => {
    const binding = { routing_key: 'k', arguments: { a: 1, b: { c: [1], d: 2 } }, properties_key: 'k~x' };
    const wanted = jsonText('{"b":{"d":2,"c":[1]},"a":1}', 'arguments');
    const answers = { [between]: [binding], 'DELETE bindings/%2F/e/e/q/q/k~x': undefined };
    const { error, seen } = await runCommand(deleteBinding, { flags: { ...flags, arguments: wanted }, answers });
    expect([error, requests(seen).at(-1)]).toEqual([undefined, 'DELETE bindings/%2F/e/e/q/q/k~x']);
  });

  it('by pattern: --destination-type alone selects the bindings to that type', async () => {
    const binding = { source: 'e', destination: 'x', routing_key: 'k', properties_key: 'k' };
    const bindings = ['queue', 'exchange'].map((destination_type) => ({ ...binding, destination_type }));
    const given = { answers: { 'GET bindings/%2F': bindings } };
    const found = async (type?: string, destination?: string) => {
      const flags = { pattern: /^k/, 'dry-run': true, 'destination-type': type, destination };
      return rowsOf((await runCommand(deleteBinding, { ...given, flags })).result);
    };
    expect(await found()).toHaveLength(2);
    expect(await found('exchange')).toHaveLength(1);
    expect(await found(undefined, 'x')).toHaveLength(1);
  });

  it('fails if the binding was deleted meanwhile, unless --idempotently is given', async () => {
    const answers = { [between]: [{ routing_key: 'k', properties_key: 'k' }] };
    expect((await runCommand(deleteBinding, { flags, answers })).error).toMatchObject({ exitCode: 65 });
    const idempotently = { ...flags, idempotently: true };
    expect((await runCommand(deleteBinding, { flags: idempotently, answers })).error).toBeUndefined();
  });
});

describe('messages', () => {
  it('sends every byte of stdin', async () => {
    const answers = { 'POST exchanges/%2F/amq.default/publish': { routed: true } };
    const { error, seen } = await runCommand(publishMessage, { answers, stdin: Buffer.of(0, 255, 10) });
    expect(error).toBeUndefined();
    expect(seen[0]?.body).toEqual({ routing_key: '', properties: {}, payload: 'AP8K', payload_encoding: 'base64' });
  });

  it('reports a missing virtual host, exchange or queue', async () => {
    expect((await runCommand(publishMessage)).error?.message).toMatch(/^Virtual host/);
    const answers = { 'GET policies/%2F': [] };
    const { error } = await runCommand(getMessages, { args: { queue: 'q' }, flags: { count: 1 }, answers });
    expect(error).toMatchObject({ exitCode: 65, message: 'There is no queue "q" in virtual host "/"' });
  });
});

it.each([
  ['stream', { type: 'stream' }, 65, 'queue "q" is a stream'],
  ['quorum queue', { type: 'quorum' }, 69, 'HTTP 500'],
  ['queue that cannot be looked up', new NotFound('Not Found'), 69, 'HTTP 500'],
])('get_messages explains HTTP 500 for a %s', async (_, queue, exitCode, message) => {
  const answers = { 'POST queues/%2F/q/get': crash, 'GET queues/%2F/q': queue, 'GET policies/%2F': [] };
  const { error } = await runCommand(getMessages, { args: { queue: 'q' }, answers });
  expect(error).toMatchObject({ exitCode, message: expect.stringContaining(message) });
});
