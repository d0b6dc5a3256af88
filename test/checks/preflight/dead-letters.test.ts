import { expect, test } from 'vitest';
import { deadLetters } from '../../../src/checks/preflight/dead-letters.ts';
import type { RunOptions } from '../../../src/cluster/stored-runs/run-options.ts';
import { restart, three } from './surveys.ts';

const toDefault = { 'x-dead-letter-exchange': '' };
const strategy = { 'dead-letter-strategy': 'at-least-once' };

test.each([
  ['quorum', {}, {}, 0],
  ['classic', toDefault, {}, 1],
  ['quorum', {}, { 'dead-letter-exchange': 'dlx' }, 1],
  ['quorum', toDefault, strategy, 1],
  ['quorum', toDefault, { ...strategy, overflow: 'reject-publish' }, 0],
  ['quorum', { ...toDefault, 'x-overflow': 'reject-publish' }, { ...strategy, overflow: 'drop-head' }, 1],
])('a %s queue with %j and the policy %j has %i warnings', async (type, args, policy, count) => {
  const queues = [{ vhost: '/', name: 'retry', type, arguments: args, effective_policy_definition: policy }];
  expect(await deadLetters(three({}, { queues }), restart())).toHaveLength(count);
});

/** A counter or length over the last minute, newest first. */
const sampled = (valueAt: (seconds: number) => number, rate = 0) => ({
  rate,
  samples: Array.from({ length: 13 }, (_, age) => ({ timestamp: 60_000 - age * 5000, sample: valueAt(60 - age * 5) })),
});
const perSecond = (rate: number) => sampled((seconds) => rate * seconds, rate);
const working = (acknowledged: number) => ({
  consumers: 1,
  messages_details: sampled(() => 3),
  message_stats: { deliver_get: 600, publish_details: perSecond(10), ack_details: perSecond(acknowledged) },
});
const waiting = { consumers: 0, messages_details: sampled((seconds) => (seconds === 30 ? 1 : 0)) };

async function levelsOf(statistics: object, ttl: number, options: Partial<RunOptions> = {}) {
  const args = { ...toDefault, 'x-dead-letter-routing-key': 'work', 'x-message-ttl': ttl };
  const queues = [
    { vhost: '/', name: 'retry', type: 'classic', node: 'rabbit@mq1', arguments: args, ...statistics },
    { vhost: '/', name: 'work', type: 'classic', node: 'rabbit@mq2' },
  ];
  const verdicts = await deadLetters(three({ answers: { queues } }, { queues }), { ...restart(), ...options });
  return verdicts.map(({ level, override }) => override ?? level);
}

test.each([
  ['a delay queue that had a message', waiting, 5000, 'dead-letter-loss'],
  ['an idle delay queue', { ...waiting, messages_details: sampled(() => 0) }, 5000, 'warning'],
  ['a delay queue without statistics', { messages: 4, state: 'running' }, 5000, 'dead-letter-loss'],
  ['messages that are parked for a day', waiting, 86_400_000, 'warning'],
  ['a queue whose consumers take everything', working(10), 5000, 'warning'],
  ['a queue whose consumers reject half', working(5), 86_400_000, 'dead-letter-loss'],
])('%s', async (_, statistics, ttl, level) => {
  expect(await levelsOf(statistics, ttl)).toEqual([level]);
});

test.each<[string, Partial<RunOptions>]>([
  ['the stop of an uninvolved node', { nodes: ['rabbit@mq3'] }],
  ['a drain, which leaves classic queues running', { kind: 'drain-node', nodes: ['rabbit@mq2'] }],
  ['a part of a confirmed upgrade', { partOf: { run: 'whole', step: 2 } }],
])('a flow does not block %s', async (_, options) => {
  expect(await levelsOf(waiting, 5000, options)).toEqual(['warning']);
});
