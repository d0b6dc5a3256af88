import { describe, expect, it, vi } from 'vitest';
import { systemClock } from '../../src/async/clock.ts';
import { unreadPolicies } from '../../src/changes/policy-writes.ts';
import type { CommandClass } from '../../src/cli/declaration/command.ts';
import { jsonText } from '../../src/cli/flags/input.ts';
import clearOperatorPolicy from '../../src/commands/clear_operator_policy.ts';
import clearParameter from '../../src/commands/clear_parameter.ts';
import clearPolicy from '../../src/commands/clear_policy.ts';
import removeMirroring from '../../src/commands/remove_classic_queue_mirroring_from_policies.ts';
import setOperatorPolicy from '../../src/commands/set_operator_policy.ts';
import setParameter from '../../src/commands/set_parameter.ts';
import setPolicy from '../../src/commands/set_policy.ts';
import updatePolicy from '../../src/commands/update_policy.ts';
import { NotOverHttp, TimedOut } from '../../src/errors.ts';
import { type Answers, fakeApi, instanceOf, requests, runCommand, type Seen } from './fakes.ts';

const policy = (name: string, priority: number, definition: object) => ({
  ...{ vhost: '/', name, priority, definition },
  ...{ pattern: '^orders', 'apply-to': 'all' },
});
const [small, big] = [policy('small', 0, { 'max-length': 5 }), policy('big', 5, { 'max-length': 1000 })];
const dead = policy('dead', 0, { 'dead-letter-exchange': 'dlx' });
const counts = (ready: number) => ({ messages: ready, messages_ready: ready, messages_unacknowledged: 0 });
const orders = { vhost: '/', name: 'orders', type: 'classic', state: 'running', ...counts(50) };
const cut = 'max-length would delete 45 of 50 messages';

const world = (policies: readonly object[], queue: object = {}): Answers => ({
  'GET policies/%2F': policies,
  'GET operator-policies/%2F': [],
  'GET queues/%2F': [{ ...orders, ...queue }],
  ...{
    'GET overview': { rabbitmq_version: '4.2.5' },
    'GET nodes': [{ enabled_plugins: ['rabbitmq_management'] }],
    'GET feature-flags': [],
  },
});

interface Asked {
  readonly answers?: Answers;
  /** What the node prints. Without it, there is no SSH. */
  readonly node?: string;
  readonly httpError?: Error;
  readonly rabbitmq?: string;
}

async function judge(command: CommandClass, args: object, { answers = {}, node, httpError, rabbitmq }: Asked) {
  const seen: Seen[] = [];
  const tool = vi.fn(async () => ({ code: 0, stdout: node, stderr: '' }));
  const cluster = {
    api: fakeApi(answers, seen),
    version: async () => ({ rabbitmq: rabbitmq ?? '4.2.5' }),
    answering: async () => ({ name: 'rabbit@mq1', tool }),
  };
  const settings = { apiOnly: { value: node === undefined }, nodeGiven: true };
  const instance = instanceOf(command, { args, flags: { vhost: '/', priority: 1 }, cluster, settings });
  const losses = (await instance.sideEffects?.(httpError)) ?? [];
  return { text: losses.map(({ effect }) => effect).join('\n'), losses, seen, calls: tool.mock.calls.length };
}

const setting = (definition: object, name = 'new', pattern = '^orders') => ({
  ...{ name, pattern },
  definition: jsonText(JSON.stringify(definition), 'definition'),
});
const limit = setting({ 'max-length': 5 });
const asParameter = {
  component_name: 'operator_policy',
  name: 'small',
  value: jsonText(JSON.stringify(small), 'value'),
};

it.each<[string, CommandClass, object, Answers, string]>([
  ['a limit', setPolicy, limit, world([]), cut],
  ['an operator limit', setOperatorPolicy, limit, world([big]), cut],
  [
    'an uncovered limit',
    clearPolicy,
    { name: 'big' },
    world([big, small]),
    `${cut}; it would have policy "small" instead of policy "big"`,
  ],
  [
    'an uncovered operator limit',
    clearOperatorPolicy,
    { name: 'big' },
    { ...world([]), 'GET operator-policies/%2F': [big, small] },
    cut,
  ],
  ['a new pattern', setPolicy, setting({ 'queue-version': 2 }, 'big', '^other'), world([big, small]), cut],
  ['a parameter', setParameter, asParameter, world([]), cut],
  [
    'a cleared parameter',
    clearParameter,
    { component_name: 'operator_policy', name: 'big' },
    { ...world([]), 'GET operator-policies/%2F': [big, small] },
    cut,
  ],
  [
    'a displaced dead letter exchange',
    setPolicy,
    setting({ 'max-length': 99 }),
    world([dead]),
    'would lose its dead letter exchange',
  ],
  [
    'an omitted dead letter exchange',
    setPolicy,
    setting({ 'max-length': 99 }, 'dead'),
    world([dead]),
    'would lose its dead letter exchange',
  ],
  ['a queue that is down', setPolicy, limit, world([], { state: 'down' }), 'the number of messages is unknown'],
  [
    'queues that cannot be listed',
    setPolicy,
    limit,
    { ...world([]), 'GET queues/%2F': new TimedOut('slow') },
    'could not check that: slow',
  ],
])('reports %s', async (_, command, args, answers, text) => {
  expect((await judge(command, args, { answers })).text).toContain(text);
});

it.each<[string, CommandClass, object, Answers]>([
  ['a limit above the backlog', setPolicy, setting({ 'max-length': 50 }), world([])],
  ['a policy for other queues', setPolicy, setting({ 'max-length': 5 }, 'new', '^other'), world([dead])],
  ['the end of a named dead letter exchange', clearPolicy, { name: 'dead' }, world([dead])],
  [
    'a size limit above the backlog',
    setPolicy,
    setting({ 'max-length-bytes': 500 }),
    world([], { message_bytes_ready: 500 }),
  ],
  ['expires beside a consumer', setPolicy, setting({ expires: 1000 }), world([], { consumers: 1 })],
  ['a missing virtual host', setPolicy, limit, {}],
  ['a definition that `run` refuses', setPolicy, { ...limit, definition: jsonText('{', 'definition') }, world([])],
])('passes %s', async (_, command, args, answers) => {
  expect((await judge(command, args, { answers })).losses).toEqual([]);
});

it('sends one request for a policy that is already there', async () => {
  const { losses, seen } = await judge(setPolicy, limit, { answers: world([{ ...small, name: 'new', priority: 1 }]) });
  expect([losses, requests(seen)]).toEqual([[], ['GET policies/%2F']]);
});

it('names a misspelt key instead of the losses that the policy would cause', async () => {
  const judged = judge(setPolicy, setting({ 'max-lenght': 5 }), { answers: world([dead]) });
  await expect(judged).rejects.toThrow('would refuse policy new');
});

it('update_policy stops despite --yes, unless the dead letter exchange is named', async () => {
  const answers = { ...world([dead]), 'GET policies/%2F/dead': dead, 'PUT policies/%2F/dead': undefined };
  const update = (flags: object) =>
    runCommand(updatePolicy, { args: { name: 'dead' }, flags: { yes: true, unset: [], ...flags }, answers });
  const refused = await update({ set: [['max-length', 5]] });
  expect(refused.error).toMatchObject({ exitCode: 69, hint: expect.stringContaining('dead-letter 45 of 50') });
  expect(requests(refused.seen)).not.toContain('PUT policies/%2F/dead');
  const unset = await update({ set: [['max-length', 99]], unset: ['dead-letter-exchange'] });
  expect([unset.error, unset.notes]).toEqual([undefined, []]);
});

describe('a quorum queue, whose published count is old,', () => {
  const answers = world([], { type: 'quorum', ...counts(0) });
  const answer = (contents: object) => `queue ${btoa('/\0orders')} ${JSON.stringify(contents)}\nqueues_asked\n`;
  const withLog = (entries: number) => ({
    ...answers,
    'GET queues/quorum/%2F/orders/status': [{ 'Raft State': 'leader', 'Last Log Index': entries }],
  });

  it('is asked through the node, unless its whole log is shorter than the limit', async () => {
    const node = answer({ ready: 50 });
    expect(await judge(setPolicy, limit, { answers: withLog(53), node })).toMatchObject({
      text: expect.stringContaining(cut),
      calls: 1,
    });
    expect(await judge(setPolicy, limit, { answers: withLog(3), node })).toMatchObject({ losses: [], calls: 0 });
  });

  it('is read again after its next tick if there is no SSH', async () => {
    const queue = { ...orders, type: 'quorum', ...counts(0) };
    const sleep = vi.spyOn(systemClock, 'sleep').mockImplementation(async () => void Object.assign(queue, counts(50)));
    expect((await judge(setPolicy, limit, { answers: { ...answers, 'GET queues/%2F': [queue] } })).text).toContain(cut);
    sleep.mockRestore();
  });

  it('loses its held dead letters with the strategy at-least-once', async () => {
    const safe = { ...dead.definition, overflow: 'reject-publish', 'dead-letter-strategy': 'at-least-once' };
    const asked = {
      answers: world([{ ...dead, definition: safe }], { type: 'quorum' }),
      node: answer({ ready: 7, deadLetters: 7 }),
    };
    expect((await judge(setPolicy, setting(dead.definition), asked)).text).toContain('7 dead letters');
  });

  it.each([
    [{ segments: 1, age: 9e9 }, 0],
    [{ segments: 3, age: 1000 }, 0],
    [{ segments: 3, age: 9e9 }, 1],
  ])('or a stream with %j has %i losses by max-age', async (contents, count) => {
    const asked = { answers: world([], { type: 'stream' }), node: answer({ ready: 50, ...contents }) };
    expect((await judge(setPolicy, setting({ 'max-age': '1h' }), asked)).losses).toHaveLength(count);
  });
});

describe('without HTTP', () => {
  const httpError = new NotOverHttp('no HTTP');
  const facts = (version: string, type: string, ...policies: readonly (typeof small)[]) =>
    `facts ${btoa(
      JSON.stringify({
        version,
        policies: policies.map((one) => ({ ...one, definition: JSON.stringify(one.definition) })),
        'operator-policies': [],
        queues: [{ vhost: '/', name: 'orders', type, contents: { ready: 50 } }],
      }),
    )}\nok\n`;

  it('one question to a node gives the same judgement', async () => {
    const node = facts('4.2.5', 'rabbit_classic_queue', big, small);
    const judged = await judge(clearPolicy, { name: 'big' }, { node, httpError });
    expect(judged).toMatchObject({ text: expect.stringContaining(cut), calls: 1, seen: [] });
  });

  it('and with it, a node decides a pattern that only RabbitMQ can match', async () => {
    const [args, answers] = [setting({ 'max-length': 5 }, 'new', '(?i)^OTHER'), world([])];
    const node = `facts ${btoa('{"version":"4.2.5","policies":[],"operator-policies":[],"queues":[]}')}`;
    expect((await judge(setPolicy, args, { answers })).text).toContain('only RabbitMQ can match');
    expect((await judge(setPolicy, args, { answers, node })).losses).toEqual([]);
  });

  it('an answer that cannot be read is no pass', async () => {
    await expect(judge(setPolicy, limit, { node: 'ok', httpError })).rejects.toThrow('has not listed its policies');
  });

  it('and with it, the end of mirroring gives a limit to a quorum queue', async () => {
    const mirrors = policy('ha', 0, { 'ha-mode': 'all', 'max-length': 5 });
    const node = facts('3.13.7', 'rabbit_quorum_queue', mirrors);
    expect((await judge(removeMirroring, {}, { node, httpError })).text).toContain(cut);
    const answers = {
      ...world([mirrors], { type: 'quorum', state: 'down' }),
      'GET policies': [mirrors],
      'GET operator-policies': [],
    };
    expect((await judge(removeMirroring, {}, { answers, rabbitmq: '3.13.7' })).text).toContain(
      'max-length gets tighter',
    );
  });
});

it('a file that is not valid JSON is a risk only where the broker may accept it', () => {
  expect(['3.10.8', '3.11.0'].map((version) => unreadPolicies(version).length)).toEqual([1, 0]);
});
