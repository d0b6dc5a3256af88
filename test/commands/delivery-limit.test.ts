import { expect, it } from 'vitest';
import type { CommandClass } from '../../src/cli/declaration/command.ts';
import { jsonText } from '../../src/cli/flags/input.ts';
import dumpMessages from '../../src/commands/dump-messages.ts';
import getMessages from '../../src/commands/get_messages.ts';
import publishMessage from '../../src/commands/publish_message.ts';
import { DataError, TimedOut } from '../../src/errors.ts';
import { type Answers, administrator, fakeApi, type Given, instanceOf, runCommand, type Seen } from './fakes.ts';

const policies = (limit?: number) =>
  limit === undefined ? [] : [{ name: 'p', pattern: 'q', definition: { 'delivery-limit': limit } }];
const quorum = ({ argument, policy, operator }: Readonly<Record<string, number>> = {}): Answers => ({
  'GET queues/%2F/q': { type: 'quorum', arguments: { 'x-delivery-limit': argument } },
  'GET policies/%2F': policies(policy),
  'GET operator-policies/%2F': policies(operator),
});
const get = (answers: Answers, flags: object, rabbitmq = '4.0.5') =>
  runCommand(getMessages, {
    args: { queue: 'q' },
    flags: { count: 5, 'ack-mode': 'ack_requeue_true', ...flags },
    answers: { 'POST queues/%2F/q/get': [{ payload_bytes: 3 }, { payload_bytes: 2 }], ...answers },
    rabbitmq,
  });

/** Runs the gate and the command. `spent` is the node's answer; without it, the node tool fails. */
async function look(command: CommandClass, given: Given & { readonly spent?: number | undefined }) {
  const { spent, rabbitmq = '4.0.5', flags, answers } = given;
  const stdout = spent === undefined ? '' : `queue ${btoa('/\0q')} ${spent}\nqueues_asked\n`;
  const node = { name: 'rabbit@mq1', tool: async () => ({ code: 0, stdout, stderr: '' }) };
  const seen: Seen[] = [];
  const queues = [{ name: 'q', vhost: '/', type: 'quorum', state: 'running', messages: 9 }];
  const api = fakeApi({ ...administrator, 'GET queues/%2F': queues, ...quorum(), ...answers }, seen);
  const cluster = { api, answering: async () => node, version: async () => ({ rabbitmq }) };
  const all = { vhost: '/', count: 5, filter: [], 'ack-mode': 'ack_requeue_true', ...flags };
  const instance = instanceOf(command, { args: { queue: 'q' }, flags: all, cluster, note: () => {} });
  const effects = (await instance.sideEffects?.())?.map(({ effect }) => effect).join();
  return { instance, effects, seen };
}

it.each<[string, Record<string, number>, number | undefined]>([
  ['3.13.7', {}, undefined],
  ['3.13.7', { argument: 1 }, 1],
  ['4.0.5', {}, 20],
  ['4.0.5', { policy: -1 }, undefined],
  ['4.0.5', { argument: -1, policy: 50 }, 50],
  ['4.2.5', { argument: 9, policy: 7, operator: 3 }, 3],
  ['4.3.6', {}, undefined],
])('a look on %s with %j protects the messages at the limit %s', async (rabbitmq, limits, limit) => {
  for (const command of [getMessages, dumpMessages]) {
    const { effects } = await look(command, { rabbitmq, answers: quorum(limits), spent: 2 });
    expect(effects).toMatch(limit === undefined ? /^$/ : new RegExp(`2 messages .* limit of ${limit}$`));
    expect((await look(command, { rabbitmq, answers: quorum(limits), spent: 0 })).effects).toBe('');
  }
});

it('since 4.3, only a reject counts', async () => {
  const flags = { 'ack-mode': 'reject_requeue_true' };
  expect((await look(getMessages, { rabbitmq: '4.3.6', flags, spent: 1 })).effects).toContain('1 message');
});

const writing = (write: string) => ({ 'GET vhosts/%2F/permissions': [{ user: 'ops', write }] });

it('without the node tool, a look that cannot put messages back is refused', async () => {
  expect((await look(dumpMessages, {})).effects).toContain('only the node tool can tell');
  expect((await look(getMessages, { answers: writing('') })).effects).toContain('only the node tool can tell');
});

it('without the node tool, get_messages publishes a whole copy of a message on its last delivery', async () => {
  const message = (payload: string, count: number) => ({
    payload,
    exchange: '',
    routing_key: 'q',
    redelivered: true,
    properties: { type: 't', headers: { 'x-delivery-count': count, own: 1 } },
  });
  const answers = {
    ...writing('.*'),
    'POST queues/%2F/q/get': [message('spent', 20), message('young', 19)],
    'POST exchanges/%2F/amq.default/publish': { routed: true },
  };
  const { instance, effects, seen } = await look(getMessages, { answers, flags: { truncate: 2 } });
  expect([effects, JSON.stringify(await instance.run())]).toEqual(['', expect.stringMatching(/"sp".*"yo"/)]);
  expect(seen.filter(({ request }) => request.endsWith('publish')).map(({ body }) => body)).toEqual([
    {
      routing_key: 'q',
      payload: btoa('spent'),
      payload_encoding: 'base64',
      properties: { type: 't', headers: { own: 1 } },
    },
  ]);
});

it.each<[object, boolean]>([
  [{ 'routing-key': 'q' }, true],
  [{ 'routing-key': 'other' }, false],
  [{ exchange: 'x', properties: jsonText('{"headers":{"kind":"a"}}', 'properties') }, true],
  [{ exchange: 'x', properties: jsonText('{"headers":{"kind":"b"}}', 'properties') }, false],
])('publish_message with %j would push a message out: %s', async (flags, loses) => {
  const counts = { state: 'running', messages: 3, messages_ready: 3 };
  const answers = {
    'GET queues/%2F/q': { name: 'q', type: 'classic', arguments: { 'x-max-length': 3 }, ...counts },
    'GET exchanges/%2F/x': { name: 'x', type: 'headers' },
    'GET exchanges/%2F/x/bindings/source': [
      { source: 'x', destination: 'q', destination_type: 'queue', arguments: { kind: 'a' } },
    ],
  };
  const { effects } = await look(publishMessage, { answers, flags: { ...flags } });
  expect(effects).toMatch(loses ? /oldest messages at its max-length of 3/ : /^$/);
});

it('get_messages counts removed messages that are cut off, or lost with the answer', async () => {
  const flags = { 'ack-mode': 'ack_requeue_false', truncate: 2 };
  expect((await get({}, flags)).notes.join()).toMatch(/Removed 2 messages.*payload of 1 removed message/);
  const { error } = await get({ 'POST queues/%2F/q/get': new TimedOut('no answer') }, flags);
  expect(error?.hint).toContain('may have removed up to 5 messages');
});

it('advises a dump if the broker refuses the count of a fetch', async () => {
  const refusal = new DataError('Invalid count value: 1100. It must be an integer between 1 and 1000');
  const { error } = await get({ 'POST queues/%2F/q/get': refusal }, { count: 1100 }, '4.4.2');
  expect(error).toMatchObject({ hint: expect.stringContaining('dump-messages') });
});

it.each([getMessages, dumpMessages])(
  'a search may requeue any message, even if it removes its matches',
  async (command) => {
    const flags = { filter: ['body~a'], 'ack-mode': 'ack_requeue_false', remove: true, 'allow-inexact': true };
    expect((await look(command, { flags, spent: 7 })).effects).toContain('dead-letters 7 messages');
    expect((await look(command, { flags })).effects).toContain('only the node tool can tell');
    expect((await look(command, { flags, spent: 0 })).effects).toBe('');
    expect((await look(command, { flags, rabbitmq: '4.3.6' })).effects).toBe('');
  },
);
