import { expect, test } from 'vitest';
import { nodeTable } from '../../src/describe/node-table.ts';
import { painter } from '../../src/format/colours.ts';
import { unknownCell } from '../../src/format/result.ts';
import { json } from '../api/servers.ts';
import { type Answer, broker } from '../cli/broker.ts';
import { run } from '../cli/world.ts';

const members = [{ name: 'rabbit@mq1', running: true, being_drained: false }];
const never = () => {};
const withoutStatistics =
  (answer: object): Answer =>
  (response, { query }) =>
    query.disable_stats === 'true' && query.enable_queue_totals === undefined && json(response, answer);

async function ask(answers: Readonly<Record<string, Answer>>, line: string) {
  const { url } = await broker({ 'GET whoami': { name: 'ops', tags: ['administrator'] }, ...answers });
  const env = { RABBITCTL_URL: url, RABBITCTL_USERNAME: 'ops', RABBITCTL_PASSWORD: 'secret' };
  return run(line.split(' '), { env });
}

test('list_nodes shows what has arrived while the statistics wait for a frozen node', async () => {
  const answers = { 'GET nodes': withoutStatistics(members), 'GET connections': never, 'GET queues': [] };
  const { code, stdout, stderr } = await ask(
    answers,
    'list_nodes -s --timeout 2 state memory_used connections leaders',
  );
  expect([code, stdout]).toEqual([69, 'running\tunknown\tunknown\t0\n']);
  expect(stderr).toMatch(/cannot show .*connections.*: no answer within --timeout/);
});

test('an unknown cell sorts last, passes no comparison, and is null in JSON', async () => {
  const nodes = [
    { name: 'rabbit@mq0', running: false, mem_used: 9 },
    { ...members[0], mem_used: 5 },
  ];
  const list = async (options: string) =>
    JSON.parse((await ask({ 'GET nodes': nodes }, `list_nodes memory_used -o json ${options}`)).stdout);
  expect(await list('--sort -memory_used')).toEqual([{ memory_used: 5 }, { memory_used: null }]);
  expect(await list('--filter memory_used>1')).toEqual([{ memory_used: 5 }]);
});

test('a classic queue is down with its node, whatever its record and its old statistics say', async () => {
  const queue = { name: 'q', type: 'classic', node: 'rabbit@mq2', state: 'running', messages: 7 };
  const answers = { 'GET nodes': [...members, { name: 'rabbit@mq2', running: false }], 'GET queues/%2F/q': queue };
  expect(JSON.parse((await ask(answers, 'describe-queue q -o json')).stdout)).toMatchObject({
    state: 'down',
    messages: null,
    health: { findings: [{ check: 'leaders', level: 'critical' }] },
  });
});

test('a queue that has lost a replica is not called free of problems', async () => {
  const placement = { leader: 'rabbit@mq1', members: ['rabbit@mq1', 'rabbit@mq2'], online: ['rabbit@mq1'] };
  const queue = { name: 'q', type: 'quorum', state: 'running', messages: 0, messages_unacknowledged: 0, consumers: 0 };
  const { stdout } = await ask(
    { 'GET nodes': members, 'GET queues/%2F/q': { ...queue, ...placement } },
    'describe-queue q',
  );
  expect(stdout).toMatch(/rabbit@mq2 \(offline\)\n.*Health +A replica is offline/s);
});

test.each([
  [1, 0, 1],
  [0, 1, 1],
  [0, 0, 2],
])('the statistics say 2, the node %d and the list %d: a quorum queue has %d', async (answered, listed, shown) => {
  const queue = { name: 'q', type: 'quorum', leader: 'rabbit@mq1', members: ['rabbit@mq1'], state: 'running' };
  const having = (messages: number) => ({ ...queue, messages, messages_ready: messages, messages_unacknowledged: 0 });
  const one: Answer = (response, { query }) => json(response, having(query.enable_queue_totals ? answered : 2));
  const answers = { 'GET nodes': members, 'GET queues/%2F/q': one, 'GET queues/%2F': [having(listed)] };
  const { stdout } = await ask(answers, 'describe-queue q -o json');
  expect(JSON.parse(stdout)).toMatchObject({ messages: shown, messages_ready: shown, messages_in_unknown_state: 0 });
});

test('describe-queue invents nothing for the parts that are forbidden or late', async () => {
  const queue = { name: 'q', type: 'quorum', leader: 'rabbit@mq1', members: ['rabbit@mq1'], state: 'running' };
  const answers = {
    'GET nodes': members,
    'GET queues/%2F/q': withoutStatistics(queue),
    'GET queues/%2F/q/bindings': 500,
  };
  const { code, stdout } = await ask({ ...answers, 'GET policies/%2F': 401 }, 'describe-queue q --timeout 2 -o json');
  const described = JSON.parse(stdout);
  expect([code, described.replicas]).toEqual([69, [{ node: 'rabbit@mq1', state: null }]]);
  for (const key of ['messages', 'publish_rate', 'settings', 'policies', 'bindings', 'dead_letters', 'consumers'])
    expect(described[key], key).toBeNull();
  expect(described.health.not_checked).toContainEqual(expect.objectContaining({ check: 'queue-length' }));
});

const classic = { vhost: '/', name: 'q', type: 'classic', node: 'rabbit@mq1', state: 'running', messages: 7 };

test.each([
  ['classic', 'ack', 0, null],
  ['classic', 'deliver_no_ack', -100, null],
  ['classic', 'ack', -490, 0],
  ['stream', 'ack', 0, 0],
])(
  'a %s queue with 500 of %s and a growth of %d per second has the publish rate %s',
  async (type, key, rate, shown) => {
    const queue = {
      ...classic,
      type,
      messages_details: { rate },
      message_stats: { [`${key}_details`]: { rate: 500 } },
    };
    const overview = {
      node: 'rabbit@mq1',
      rabbitmq_version: '4.0.5',
      management_version: '4.0.5',
      erlang_version: '27.2',
      cluster_name: 'lab',
      rates_mode: 'basic',
    };
    const { stdout } = await ask({ 'GET overview': overview, 'GET queues/%2F/q': queue }, 'describe-queue q -o json');
    const described = JSON.parse(stdout);
    expect(described.publish_rate).toBe(shown);
    expect(JSON.stringify(described.unknown).includes('AMQP 0-9-1')).toBe(shown === null);
  },
);

test.each([
  ['', [], 'cycle'],
  ['shop', ['q'], 'cycle'],
  ['shop', ['q', 'dead'], 'queue'],
])('dead letters to exchange "%s" with the bindings %j have the outcome %s', async (exchange, bound, outcome) => {
  const args = { 'x-dead-letter-exchange': exchange, 'x-dead-letter-routing-key': 'q' };
  const answers = {
    'GET queues/%2F/q': { ...classic, arguments: args },
    'GET policies/%2F': [],
    'GET operator-policies/%2F': [],
    'GET exchanges/%2F/shop': { name: 'shop', vhost: '/', type: 'fanout' },
    'GET exchanges/%2F/shop/bindings/source': bound.map((destination) => ({
      source: 'shop',
      destination,
      destination_type: 'queue',
    })),
  };
  expect(JSON.parse((await ask(answers, 'describe-queue q -o json')).stdout).dead_letters.outcome).toBe(outcome);
  expect(/such\s+a\s+cycle/.test((await ask(answers, 'describe-queue q')).stdout)).toBe(outcome === 'cycle');
});

test('describe-queue says why a check could not run', async () => {
  const answers = { 'GET nodes': members, 'GET queues/%2F/q': { ...classic, type: 'quorum', messages: undefined } };
  const { health } = JSON.parse((await ask(answers, 'describe-queue q -o json')).stdout);
  const text = (await ask(answers, 'describe-queue q')).stdout.replace(/\s+/g, ' ');
  expect(text.match(/could not run:.*? Unknown /)?.[0]).toContain(`: ${health.not_checked[0].reason}`);
});

test('list_nodes warns if the server does not report maintenance, and only if that column is shown', async () => {
  const answers = { 'GET nodes': [{ name: 'rabbit@mq1', running: true }] };
  expect((await ask(answers, 'list_nodes maintenance')).stderr).toContain('cannot show maintenance');
  expect((await ask(answers, 'list_nodes state')).stderr).toBe('');
});

test('the table of nodes says that alarms are unknown, and keeps the columns that were asked for', () => {
  const layout = { width: 80, paint: painter(false), silent: false, tableHeaders: true };
  const rows = [
    ['running', unknownCell],
    ['running', []],
    ['down', unknownCell],
    ['running', ['disk']],
  ];
  const table = (areDefault: boolean) => [...nodeTable(['state', 'alarms'], areDefault)(rows, layout)].join('');
  expect(table(true)).toBe('state\nrunning, alarms unknown\nrunning\ndown\ndisk alarm\n');
  expect(table(false)).toMatch(/^state +alarms\nrunning +unknown\n.*\nrunning +\S*disk\S*\n$/s);
});
