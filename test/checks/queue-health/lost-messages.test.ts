import { describe, expect, it } from 'vitest';
import { temporaryPrefix } from '../../../src/cluster/stored-runs/migration-objects.ts';
import { TimedOut } from '../../../src/errors.ts';
import { loginsIn } from '../../../src/health/name-clients.ts';
import { movePrefix } from '../../../src/operations/move-messages/move-run.ts';
import { measuringPrefix } from '../../../src/runs/migration/plan/speed.ts';
import { topClientsText } from '../../../src/status/clients.ts';
import type { Answers } from '../../commands/fakes.ts';
import { findingLines, healthOf, row, three, usualLimits } from '../clusters.ts';

const warnAbove = (check: string, warning: number) => ({ ...usualLimits, [check]: { warning, critical: undefined } });
const rates = (all: Record<string, number>) =>
  Object.fromEntries(
    Object.entries(all).flatMap(([name, rate]) => [
      [name, rate * 100],
      [`${name}_details`, { rate }],
    ]),
  );

describe('unroutable', () => {
  const answersFor = (exchange: string, version = '4.0.5'): Answers => ({
    'GET overview': {
      node: 'rabbit@mq1',
      rabbitmq_version: version,
      listeners: [{ node: 'rabbit@mq1', protocol: 'amqp', port: 5672 }],
      message_stats: rates({ drop_unroutable: 9 }),
    },
    'GET exchanges': [{ vhost: '/', name: exchange, message_stats: rates({ publish_in: 10, publish_out: 1 }) }],
    'GET connections': [],
    'GET channels': [],
  });
  const judged = async (answers: Answers, limits = warnAbove('unroutable', 0)) => {
    const { findings, notes = [] } = await healthOf([{ answers }], { limits, diagnoses: true, apiOnly: true });
    return [...findings, ...notes].filter(({ check }) => check === 'unroutable').map(({ level }) => level);
  };

  it('is a note without a threshold', async () => {
    expect(await judged(answersFor('events'), usualLimits)).toEqual(['ok']);
    expect(await judged(answersFor('events'))).toEqual(['warning']);
  });

  it('counts one message in the singular', async () => {
    const plain = answersFor('events');
    const overview = { ...(plain['GET overview'] as object), message_stats: rates({ drop_unroutable: 1 }) };
    const answers = { ...plain, 'GET overview': overview };
    const { notes = [] } = await healthOf([{ answers }], { diagnoses: true, apiOnly: true });
    expect(notes[0]?.problem).toMatch(/^1 message a second reaches no queue and is dropped;/);
  });

  it('is no warning where it may be direct replies', async () => {
    expect(await judged(answersFor(''))).toEqual(['ok']);
    expect(await judged(answersFor('', '4.2.5'))).toEqual(['warning']);
  });

  it('names no exchange if direct replies explain the gap of the default one better', async () => {
    const replies = { vhost: '/', name: '', message_stats: rates({ publish_in: 80, publish_out: 40 }) };
    const answers = { ...answersFor('', '4.2.5'), 'GET exchanges': [replies] };
    const { notes = [] } = await healthOf([{ answers }], { diagnoses: true, apiOnly: true });
    expect(notes.map(({ problem }) => problem)).toEqual([expect.stringContaining('exchange: unknown')]);
  });

  it('does not count delayed messages, but still those of other exchanges', async () => {
    const plain = answersFor('events');
    const overview = { ...(plain['GET overview'] as object), exchange_types: [{ name: 'x-delayed-message' }] };
    const later = { name: 'later', type: 'x-delayed-message', message_stats: rates({ publish_in: 9 }) };
    const events = (out: number) => ({ name: 'events', message_stats: rates({ publish_in: 4, publish_out: out }) });
    const having = (exchanges: unknown) =>
      ({ ...plain, 'GET overview': overview, 'GET exchanges': exchanges }) as Answers;
    expect(await judged(having([later, events(4)]))).toEqual([]);
    expect(await judged(having([later, events(1)]))).toEqual(['warning']);
    expect(await judged(having([later, events(1)]), warnAbove('unroutable', 5))).toEqual(['ok']);
  });

  it('is reported although the clients cannot be listed', async () => {
    expect(await judged({ ...answersFor('events'), 'GET channels': new TimedOut('slow') })).toEqual(['warning']);
  });
});

describe('dropped', () => {
  const grown = (by: number) => ({ samples: [{ sample: 1000 + by }, { sample: 1000 }] });
  const dropped = async (more: object, published = 50, answers: Answers = {}) => {
    const queue = {
      ...{ vhost: '/', name: 'q', type: 'classic', state: 'running', messages: 0, messages_unacknowledged: 0 },
      ...{ consumers: 0, arguments: { 'x-message-ttl': 500 }, message_stats: { publish: 1050 } },
      ...more,
    };
    const recent = { message_stats: { publish_details: grown(published) } };
    const all = { 'GET queues': [queue], 'GET queues/%2F/q': recent, ...answers };
    return findingLines(await healthOf([{ answers: all }], { limits: warnAbove('dropped', 0) }));
  };
  const withExchange = { effective_policy_definition: { 'dead-letter-exchange': 'dlx' } };

  it('counts only the last minutes', async () => {
    expect(await dropped({})).toEqual([expect.stringContaining('q (about 50; message-ttl 500)')]);
    expect(await dropped({}, 0)).toEqual([]);
  });

  it.each([
    ['q10, because only 10 queues', ['dropped'], 11, { messages: 0, message_stats: { publish: 9 } }],
    ['q0, because a queue that is down or new', ['dropped', 'unconsumed'], 1, {}],
  ])('is unknown, and no warning, for %s', async (reason, checks, length, more) => {
    const queue = { vhost: '/', type: 'classic', state: 'running', consumers: 0, arguments: { 'x-message-ttl': 500 } };
    const queues = Array.from({ length }, (_, at) => ({ ...queue, name: `q${at}`, ...more }));
    const { level, notChecked } = await healthOf([{ answers: { 'GET queues': queues } }], { diagnoses: true });
    expect(level).toBe('ok');
    for (const check of checks) expect(notChecked).toContainEqual({ check, reason: expect.stringContaining(reason) });
  });

  it('needs a route from the dead letter exchange to another queue', async () => {
    const boundTo = (...queues: readonly string[]) => ({
      'GET exchanges/%2F/dlx': { type: 'fanout' },
      'GET exchanges/%2F/dlx/bindings/source': queues.map((destination) => ({
        destination,
        destination_type: 'queue',
      })),
      'GET queues/%2F/q/bindings': [],
    });
    expect(await dropped(withExchange)).toEqual([expect.stringContaining('dlx is missing')]);
    expect(await dropped(withExchange, 50, boundTo())).toEqual([expect.stringContaining('to no queue')]);
    expect(await dropped(withExchange, 50, boundTo('q'))).toEqual([expect.stringContaining('leads back to it')]);
    expect(await dropped(withExchange, 50, boundTo('parked'))).toEqual([]);
  });

  it.each([
    ['has no limit', { arguments: {} }],
    ['refuses what does not fit', { arguments: { 'x-max-length': 5, 'x-overflow': 'reject-publish' } }],
    ['has consumers that the server does not count', { consumers: 1 }],
    ['is a stream', { type: 'stream' }],
    ['has just got these messages', { message_stats: { publish: 1050, publish_details: { rate: 10 } } }],
  ])('passes a queue that %s', async (_, more) => {
    expect(await dropped(more)).toEqual([]);
  });
});

describe('shovels', () => {
  const view = three.map((name) => row(name, { enabled_plugins: ['rabbitmq_shovel'] }));
  const shovel = (name: string, state: string, more: object = {}) => ({ vhost: '/', name, state, ...more });

  it('names those that run on no node, without their passwords', async () => {
    const answers = {
      'GET shovels': [
        shovel('moved', 'terminated'),
        shovel('moved', 'flow'),
        shovel('deleted', 'starting'),
        shovel('dead', 'terminated', { reason: 'cannot reach "amqp://u:secret@west"' }),
      ],
      'GET parameters/shovel': ['moved', 'dead', 'absent'].map((name) => ({ vhost: '/', name })),
    };
    expect(findingLines(await healthOf([{ view, answers }]))).toEqual([
      'warning shovels: shovels do not run: dead (terminated: cannot reach "amqp://***@west"), absent (no node reports it)',
    ]);
  });

  it('offers the log of each node if none reports the shovel', async () => {
    const answers = { 'GET shovels': [], 'GET parameters/shovel': [{ vhost: '/', name: 'absent' }] };
    const { findings } = await healthOf([{ view, answers }]);
    expect(findings[0]?.advice?.match(/\S+(?= log_tail)/g)).toEqual(three);
  });

  it('and links of a run are left to that run', async () => {
    const plugins = ['rabbitmq_shovel', 'rabbitmq_federation'];
    const own = [
      shovel(`${movePrefix}1`, 'starting'),
      shovel(`${temporaryPrefix}1`, 'terminated'),
      shovel('q', 'starting', { vhost: `${measuringPrefix}1` }),
    ];
    const answers = {
      'GET shovels': own,
      'GET parameters/shovel': own,
      'GET federation-links': [{ vhost: '/', upstream: `${temporaryPrefix}upstream`, status: 'starting' }],
    };
    const { passed } = await healthOf([
      { view: three.map((name) => row(name, { enabled_plugins: plugins })), answers },
    ]);
    expect(passed).toEqual(expect.arrayContaining(['shovels', 'federation']));
  });

  it('are not checked without their management plugin', async () => {
    expect((await healthOf([{ view }])).notChecked).toEqual([
      { check: 'shovels', reason: 'the plugin rabbitmq_shovel_management is disabled' },
    ]);
  });
});

it('reads the recent logins of old and new logs', () => {
  const granted = "authenticated and granted access to vhost '/'";
  const log = `2026-01-01 09:00:00.1+00:00 [info] <0.1.0> connection 10.0.0.9:1 -> 10.0.0.1:5672: user 'early' ${granted}
2026-01-01 10:00:00.100 [info] <0.2.0> connection <0.2.0> (10.0.0.7:2 -> 10.0.0.1:5672 - cron): user 'shop' ${granted}
2026-01-01 10:00:01.1+00:00 [info] <0.3.0> connection 10.0.0.7:3 -> 10.0.0.1:5672 - cron: user 'shop' ${granted}
2026-01-01 10:00:02.1+00:00 [info] <0.4.0> connection [::1]:4 -> [::1]:5672: user 'audit' ${granted}`;
  expect(topClientsText(loginsIn(log))).toBe('"cron" of user shop from 10.0.0.7 (2), user audit from ::1 (1)');
});
