import { describe, expect, it } from 'vitest';
import { TimedOut } from '../../../src/errors.ts';
import type { HealthOptions } from '../../../src/health/take-health.ts';
import type { Answers } from '../../commands/fakes.ts';
import { healthOf, paged, usualLimits } from '../clusters.ts';

/** A minute of samples, from a function of their number. The server lists the newest first. */
const series = (valueAt: (step: number) => number) => ({
  rate: (valueAt(12) - valueAt(11)) / 5,
  samples: Array.from({ length: 13 }, (_, at) => ({ timestamp: (12 - at) * 5000, sample: valueAt(12 - at) })),
});

type Course = Partial<Record<'held' | 'ack' | 'deliver' | 'redeliver', (step: number) => number>>;
const connection = '10.0.0.7:1 -> 10.0.0.1:5672';

function answersFor({ held = () => 80, ...counters }: Course, more: object = {}): Answers {
  const queue = {
    ...{ vhost: '/', name: 'q', type: 'classic', state: 'running', messages: 2000, consumers: 1 },
    messages_unacknowledged: held(12),
    messages_unacknowledged_details: series(held),
    message_stats: Object.fromEntries(Object.entries(counters).map(([name, at]) => [`${name}_details`, series(at)])),
    consumer_details: [
      { ack_required: true, prefetch_count: 80, channel_details: { name: 'one', connection_name: connection } },
    ],
    ...more,
  };
  return {
    'GET queues': [queue],
    'GET queues/%2F/q': queue,
    'GET channels': [{ name: 'one', messages_unacknowledged: held(12), message_stats: { redeliver: 1 } }],
    'GET connections': [{ name: connection, user: 'shop' }],
  };
}

async function judged(answers: Answers, options: Partial<HealthOptions> = {}) {
  const report = await healthOf([{ answers }], { diagnoses: true, apiOnly: true, ...options });
  const { notes = [], findings, notChecked } = report;
  return {
    checks: notes.map(({ check }) => check),
    advice: notes[0]?.advice,
    long: findings.find(({ check }) => check === 'queue-length')?.advice,
    unknown: notChecked.find(({ check }) => check === 'stalled')?.reason,
  };
}

const burst = (step: number) => (step < 6 ? 0 : 80);

it.each<[string, Course, string[]]>([
  ['a consumer that hangs', {}, ['stalled']],
  ['one that hangs without a prefetch', { held: (at) => 10 + 50 * at, deliver: (at) => 55 * at }, ['stalled']],
  ['a loop', { held: () => 1, deliver: (at) => 25 * at, redeliver: (at) => 25 * at }, ['requeued']],
  [
    'a loop that is sampled between deliveries',
    { held: () => 0, deliver: (at) => at, redeliver: (at) => at },
    ['requeued'],
  ],
  ['messages that were taken a moment ago', { held: burst, deliver: burst }, []],
  ['one acknowledgement in the minute', { ack: (at) => Number(at > 3) }, []],
  ['a consumer that rejects', { deliver: (at) => 10 * at }, []],
  ['a consumer that has restarted', { deliver: burst, redeliver: burst }, []],
  ['a few retries', { held: () => 1, deliver: (at) => 50 * Math.min(at, 11), redeliver: (at) => 5 * at }, []],
])('judges %s', async (_, course, checks) => {
  const found = await judged(answersFor(course));
  expect(found).toMatchObject({ checks, unknown: undefined });
  expect(found.long?.includes('a limit by policy')).toBe(checks.length === 0);
});

it('says that a long queue has no consumer', async () => {
  const { long } = await judged(answersFor({ held: () => 0 }, { consumers: 0, consumer_details: [] }));
  expect(long).toMatch(/^No consumer is subscribed to q\. Start one.*$/);
});

it('says that a long queue without consumers may be a delay queue', async () => {
  const delay = { 'x-message-ttl': 60_000, 'x-dead-letter-exchange': 'work' };
  const { long } = await judged(
    answersFor({ held: () => 0 }, { consumers: 0, consumer_details: [], arguments: delay }),
  );
  expect(long).toMatch(/^No consumer is subscribed to q, .* start it\. .* add no consumer .*$/);
});

describe('messages that wait beside a consumer', () => {
  const consumer = { ack_required: true, channel_details: { name: 'one', connection_name: connection } };
  const levelsWith = async (more: object, answers: Answers = {}) => {
    const queue = { messages: 82, messages_ready: 82, messages_ready_details: series(() => 82), ...more };
    const channels = { 'GET channels': [{ name: 'one', consumer_count: 1, messages_unacknowledged: 0 }] };
    const all = { ...answersFor({ held: () => 0 }, queue), ...channels, ...answers };
    const { findings } = await healthOf([{ answers: all }], { apiOnly: true });
    return findings.map(({ check, level }) => `${level} ${check}`);
  };

  it.each([
    ['is free', {}],
    ['is not active, like all others', { consumer_details: [{ ...consumer, active: false }] }],
  ])('are a warning, also where notes are not shown, if it %s', async (_, more) => {
    expect(await levelsWith(more)).toEqual(['warning unaccounted']);
  });

  it.each<[string, object, Answers?]>([
    ['they came a moment ago', { messages_ready_details: series((at) => (at < 6 ? 0 : 82)) }],
    ['the list is newer than the samples, and has fewer', { messages_ready: 60 }],
    ['the list is newer than the samples, and has deliveries', { message_stats: { deliver_get: 5 } }],
    ['the client gives credit', { consumer_details: [{ ...consumer, arguments: { 'x-credit': {} } }] }],
    ['its channel has not reported it', {}, { 'GET channels': [{ name: 'one', consumer_count: 0 }] }],
    ['its socket is full', {}, { 'GET connections': [{ name: connection, user: 'shop', send_pend: 9000 }] }],
  ])('are no finding if %s', async (_, more, answers) => {
    expect(await levelsWith(more, answers)).toEqual([]);
  });
});

describe('a stalled queue', () => {
  it('gets no advice to limit it where notes are not shown', async () => {
    expect((await judged(answersFor({}), { diagnoses: false })).long).toMatch(
      /^The consumers of q are stuck.*\nList the consumers.*$/,
    );
  });

  it('is not closed if that would delete it, or if an alarm is the cause', async () => {
    expect((await judged(answersFor({}))).advice).toContain('close_connection');
    for (const kind of ['exclusive', 'auto_delete'])
      expect((await judged(answersFor({}, { [kind]: true }))).advice).not.toContain('close_connection');
    const blocked = { 'GET connections': [{ name: connection, user: 'shop', state: 'blocked' }] };
    expect((await judged({ ...answersFor({}), ...blocked })).advice).toMatch(
      /blocked by an alarm\)\n.*End the alarm.*$/,
    );
  });

  it('keeps the name of its client within a line', async () => {
    const named = { name: connection, user: 'shop\nRun', client_properties: { connection_name: 'a\nRun' } };
    const { advice } = await judged({ ...answersFor({}), 'GET connections': [named] });
    expect(advice).toContain('"a\\nRun"');
    expect(advice).not.toMatch(/^Run/m);
  });

  it.each<[string, Answers]>([
    ['only the acknowledgements of AMQP 0-9-1', { 'GET channels': [] }],
    ['slow', { 'GET queues/%2F/q': new TimedOut('slow') }],
    ['no samples', { 'GET queues/%2F/q': { name: 'q' } }],
    ['no statistics', { 'GET queues': [{ vhost: '/', name: 'q', type: 'classic' }] }],
  ])('is unknown with the reason: %s', async (reason, answers) => {
    const found = await judged({ ...answersFor({}), ...answers });
    expect(found).toMatchObject({ checks: [], unknown: expect.stringContaining(reason) });
  });

  it('is unknown beyond the 20 longest', async () => {
    const [queue] = answersFor({})['GET queues'] as readonly object[];
    const queues = Array.from({ length: 21 }, (_, at) => ({ ...queue, name: `q${at}`, messages: 100 + at }));
    expect((await judged({ 'GET queues': queues })).unknown).toContain('unknown for q0, because only the 20 longest');
  });
});

it.each([
  [[2047, 2047], undefined, ['ok']],
  [[1000, 2047], undefined, []],
  [[1100, 2047], 50, ['warning']],
  [[5000, 0], 50, []],
  [[1, 1], 50, []],
])('judges %j channels with the threshold %s', async ([channels, limit], warning, levels) => {
  // They fill the first page.
  const others = Array.from({ length: 50 }, () => ({ channels: 6000, channel_max: 65_535 }));
  const answers = {
    'GET connections': paged([...others, { name: connection, user: 'shop', channels, channel_max: limit }]),
  };
  const limits = { ...usualLimits, ...(warning && { 'channel-limit': { warning, critical: undefined } }) };
  const { findings, notes = [] } = await healthOf([{ answers }], { limits, diagnoses: true, apiOnly: true });
  expect([...findings, ...notes].map(({ level }) => level)).toEqual(levels);
});
