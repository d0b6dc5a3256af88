import { expect, it } from 'vitest';
import getMessages from '../../src/commands/get_messages.js';
import { DataError, TimedOut } from '../../src/errors.js';
import { type Answers, runCommand } from './fakes.js';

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

it.each<[string, Record<string, number>, number | undefined]>([
  ['3.13.7', {}, undefined],
  ['3.13.7', { argument: 0 }, 0],
  ['4.0.5', {}, 20],
  ['4.0.5', { policy: -1 }, undefined],
  ['4.0.5', { argument: -1, policy: 50 }, 50],
  ['4.2.5', { argument: 9, policy: 7, operator: 3 }, 3],
  ['4.3.6', {}, undefined],
])('get_messages on %s with %j warns of the limit %s', async (version, limits, limit) => {
  const { notes } = await get(quorum(limits), {}, version);
  expect(notes[0]).toEqual(limit === undefined ? undefined : expect.stringContaining(`which is ${limit}.`));
});

it('get_messages returns the messages if the limit cannot be read, and says so', async () => {
  const { result, notes } = await get({ 'GET queues/%2F/q': new TimedOut('no answer') }, {});
  expect([result?.kind, notes]).toEqual(['rows', [expect.stringContaining('could not be checked')]]);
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
