import { expect, test } from 'vitest';
import type { Queue } from '../../src/api/queues.ts';
import { judgePolicyWrites } from '../../src/definitions/policy-losses.ts';
import { WithheldWatch, withheldFindings } from '../../src/operations/move-vhost/withheld.ts';
import { findWithheld } from '../../src/queues/withheld-messages.ts';
import { withheldBlockers } from '../../src/runs/vhosts/withheld-findings.ts';
import { fakeApi, type Seen } from '../commands/fakes.ts';

const queue = (messages: number, more: Queue = {}): Queue => ({
  name: 'q',
  type: 'quorum',
  messages,
  messages_ready: 2,
  messages_unacknowledged: 1,
  ...more,
});
const delayed = (count: number, seconds: number) => ({
  messages_delayed: count,
  last_delayed_at: Date.now() + 1000 * seconds,
});
const apiWith = (statistics: Queue, more = {}) => fakeApi({ 'GET queues/shop': [statistics], ...more });

test.each([
  ['delayed for an hour', queue(6, delayed(3, 3600)), /^delayed messages cannot.*: q \(3 delayed messages, due within/],
  ['dead letters', queue(6, { messages_dlx: 3 }), /^dead letters wait.*q \(3 dead letters/],
  ['in a new state', queue(6, { messages_delayed: 0, messages_dlx: 0 }), /q \(3 messages in an unknown state/],
  ['in a new state beside retries', queue(6, delayed(1, 5)), /2 messages in an unknown state/],
  ['without statistics', { name: 'q' }, /3 messages in an unknown state/],
  ['retried soon', queue(6, delayed(3, 5)), undefined],
  ['retried soon, and more than the statistics have seen', queue(4, delayed(1, 5)), undefined],
])('three withheld messages: %s', async (_, statistics, problem) => {
  const found = withheldBlockers('shop', await findWithheld(apiWith(statistics), 'shop', [queue(6)]));
  expect(found.map((one) => one.problem)).toEqual(problem ? [expect.stringMatching(problem)] : []);
});

test('asks nothing about queues that withhold nothing', async () => {
  const seen: Seen[] = [];
  expect(await findWithheld(fakeApi({}, seen), 'shop', [queue(3), queue(9, { type: 'stream' })])).toEqual([]);
  expect(seen).toEqual([]);
});

test.each([
  [delayed(3, 3600), [{ delayed: 3, unknown: 0 }]],
  [{ messages: 3 }, []],
])('waits for statistics that lag, and then finds %j', async (later, expected) => {
  const row = queue(6);
  const sleep = async () => void Object.assign(row, later);
  expect(await findWithheld(apiWith(row), 'shop', [queue(6)], sleep)).toMatchObject(expected);
});

test('a tighter length limit drops delayed messages too', async () => {
  const listed = [queue(6, { state: 'running' })];
  const api = fakeApi({ 'GET policies/shop': [], 'GET operator-policies/shop': [], 'GET queues/shop': listed });
  const policy = { pattern: '', definition: { 'max-length': 2 } };
  const { losses } = await judgePolicyWrites(
    api,
    [{ kind: 'policies', vhost: 'shop', name: 'short', policy }],
    '4.4.2',
  );
  expect(losses).toMatchObject([{ messages: 3 }]);
});

const options = { vhost: 'shop', from: 'blue', to: 'green' } as never;
const facts = [{ definition: queue(6) }] as never;

test.each([
  [[3, 3, 3], 'blocker'],
  [[3, 0, 1], 'warning'],
])('dead letters with the history %j give the plan of move-vhost a %s', async (history, level) => {
  const samples = history.map((sample, at) => ({ sample, timestamp: 9000 - at }));
  const api = apiWith(queue(6, { messages_dlx: 3 }), { 'GET queues/shop/q': { messages_details: { samples } } });
  expect(await withheldFindings(api, options, facts, undefined)).toMatchObject([{ level }]);
});

function watching(seconds: number, overrides: readonly string[] = [], opened = false) {
  const clock = { at: 0, now: () => clock.at };
  const engine = { clock, plan: { options: { overrides } } };
  const source = { api: apiWith(queue(6, delayed(3, seconds))), engine, record: { opened }, position: { timeout: 60 } };
  return { clock, watch: new WithheldWatch(source as never, options) };
}

test('move-vhost does not switch while delayed messages would stay behind', async () => {
  const { clock, watch } = watching(45);
  expect(await watch.judge(facts)).toContain('3 delayed messages');
  clock.at = 11_000;
  await expect(watch.judge(facts)).rejects.toMatchObject({ accept: { override: 'withheld-messages' } });
});

test('move-vhost leaves them with the option, and says how to fetch them', async () => {
  const { watch } = watching(3600, ['withheld-messages']);
  expect(await watch.judge(facts)).toEqual(new Set(['q']));
  expect(watch.closingText()).toMatch(/still on blue: q \(3 delayed.*\n.*move-vhost/);
});

test('move-vhost waits longer for delayed messages after the switch', async () => {
  expect(await watching(5).watch.judge(facts)).toEqual(new Set());
  expect(await watching(45, [], true).watch.judge(facts)).toEqual(new Set());
});
