import { expect, test, vi } from 'vitest';
import { systemClock } from '../../src/async/clock.ts';
import { NotPermitted } from '../../src/errors.ts';
import { stopSideEffects } from '../../src/losses/stop-side-effects.ts';
import { findBacklogs, type Stop } from '../../src/queues/stop-losses.ts';
import { type Answers, administrator, fakeApi } from '../commands/fakes.ts';
import { type Exposure, exposedLine } from './exposed-line.ts';

const sleep = vi.spyOn(systemClock, 'sleep').mockResolvedValue();

type Answer = string | Error | { readonly code: number; readonly stderr: string };

/** A node that gives these answers in turn, and then repeats the last. */
function nodeWith(answers: Answer[], http: Answers = {}) {
  const tool = async () => {
    const answer = (answers.length > 1 ? answers.shift() : answers[0]) ?? '';
    if (answer instanceof Error) throw answer;
    const given = typeof answer === 'string' ? { stdout: `${answer}backlogs_counted\n` } : answer;
    return { stdout: '', stderr: '', code: 0, seconds: 0, ...given };
  };
  return { name: 'rabbit@mq1', tool, api: fakeApi(http) };
}

const autoDelete = { isAutoDelete: true, persistent: 50, consumers: 1, unacknowledged: 1 };
const mirrored = { mirrors: 2, synchronised: 1 };

test.each<[string, Exposure, Stop, number | undefined]>([
  ['non-persistent messages', { persistent: 20 }, 'stop', 30],
  ['non-persistent messages in a drain', {}, 'drain', undefined],
  ['persistent messages', { persistent: 50 }, 'stop', undefined],
  ['a non-durable queue', { isDurable: false }, 'stop', 50],
  ['a synchronised mirror', { isDurable: false, ...mirrored }, 'stop', undefined],
  ['a synchronised mirror in a full stop', mirrored, 'stop-all', 50],
  ['an empty mirror that takes over', { persistent: 50, mirrors: 1, promotesAny: true }, 'stop', 50],
  ['an auto-delete queue', autoDelete, 'drain', 50],
  ['one on another node', { ...autoDelete, isLocal: false }, 'leave', 50],
  ['one that leaves with its node', autoDelete, 'leave', undefined],
  ['one with a consumer elsewhere', { ...autoDelete, consumers: 2, consumersElsewhere: 1 }, 'stop', undefined],
  ['the same in a full stop', { ...autoDelete, consumers: 2, consumersElsewhere: 1 }, 'stop-all', 50],
  ['one that never had a consumer', { ...autoDelete, consumers: 0, unacknowledged: 0 }, 'stop', undefined],
  ['one message for each consumer', { messages: 2, unacknowledged: 2, consumers: 2 }, 'stop', undefined],
  ['a consumer that holds many', { unacknowledged: 50, consumers: 1 }, 'stop', 50],
])('%s', async (_, facts, stop, lost) => {
  const found = await findBacklogs(nodeWith([exposedLine('jobs', facts)]), stop);
  expect(found.map(({ messages }) => messages)).toEqual(lost === undefined ? [] : [lost]);
});

test('messages that pass through are no backlog, and a growing queue is one', async () => {
  const at = (second: number) =>
    exposedLine('passing', { consumers: 1, received: 50 + 200 * second }) +
    exposedLine('growing', { consumers: 1, messages: 50 + 195 * second, received: 50 + 200 * second });
  expect(await findBacklogs(nodeWith([0, 1, 2, 3].map(at)), 'stop')).toMatchObject([
    { name: 'growing', messages: 635 },
  ]);
});

test('a server-named queue counts until its consumer has left it', async () => {
  const lines =
    exposedLine('amq.gen-left', { isDurable: false, received: 60 }) + exposedLine('amq.gen-new', { isDurable: false });
  expect(await findBacklogs(nodeWith([lines]), 'stop')).toMatchObject([{ name: 'amq.gen-new' }]);
});

const sideEffects = (node: object, flags = {}, stop: 'stop' | 'drain' = 'stop') =>
  stopSideEffects({ node, flags } as never, stop);
const unreached = "Error: unable to perform an operation on node 'rabbit@mq1'";

test.each<[string, Answer]>([
  ['has no backlog', ''],
  ['is down', { code: 69, stderr: `${unreached}\nnode 'rabbit' not running at all` }],
  ['refuses the node tool', { code: 69, stderr: unreached }],
])('stop_app goes ahead at once on a node that %s', async (_, answer) => {
  sleep.mockClear();
  expect(await sideEffects(nodeWith([answer]))).toEqual([]);
  expect(sleep).not.toHaveBeenCalled();
});

test('dead letters that flow to a queue of the node are a loss with an option of its own', async () => {
  const args = { 'x-message-ttl': 1000, 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'work' };
  const samples = { messages: 4, messages_details: { samples: [{ sample: 4, timestamp: 1 }] } };
  const retry = { vhost: '/', name: 'retry', type: 'classic', node: 'rabbit@mq2', arguments: args, ...samples };
  const withTargetOn = (node: string) => ({
    ...nodeWith([''], {
      'GET policies': [],
      'GET queues': [retry, { vhost: '/', name: 'work', type: 'classic', node }],
    }),
    version: async () => ({ rabbitmq: '4.2.5' }),
  });
  const node = withTargetOn('rabbit@mq1');
  expect(await sideEffects(node)).toMatchObject([{ effect: expect.stringContaining('dead-lettering now: retry') }]);
  expect(await sideEffects(node, { 'allow-dead-letter-loss': true })).toEqual([]);
  expect(await sideEffects(node, {}, 'drain')).toEqual([]);
  expect(await sideEffects(withTargetOn('rabbit@mq2'))).toEqual([]);
});

test('a silent queue and a failed question are no pass', async () => {
  const silent = `exposed ${btoa('/\0jobs')} true false false false 0 0\n`;
  expect(await sideEffects(nodeWith([silent]))).toMatchObject([{ effect: expect.stringContaining('does not report') }]);
  expect(await sideEffects(nodeWith([{ code: 70, stderr: 'badarg' }]))).toMatchObject([
    { effect: expect.stringContaining('cannot be counted') },
  ]);
});

test('the statistics stand in if sudo does not allow eval', async () => {
  const queue = { vhost: '/', type: 'classic', node: 'rabbit@mq1', durable: false, messages: 7, consumers: 0 };
  const queues = [
    { ...queue, name: 'jobs' },
    { ...queue, name: 'replies', exclusive: true },
  ];
  const refusal = new NotPermitted('sudo does not allow it');
  expect(await sideEffects(nodeWith([refusal], { ...administrator, 'GET queues': queues }))).toMatchObject([
    { object: 'queue "jobs" in virtual host "/"', effect: 'loses 7 messages, because the queue is not durable' },
  ]);
  expect(await sideEffects(nodeWith([refusal]))).toMatchObject([{ effect: `cannot be counted: ${refusal.message}` }]);
});
