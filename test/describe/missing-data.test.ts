import { expect, test } from 'vitest';
import { json } from '../api/servers.js';
import { type Answer, broker } from '../cli/broker.js';
import { run } from '../cli/world.js';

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
  expect([code, stdout]).toEqual([0, 'running\tunknown\tunknown\t0\n']);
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

test('describe-queue invents nothing for the parts that are forbidden or late', async () => {
  const queue = { name: 'q', type: 'quorum', leader: 'rabbit@mq1', members: ['rabbit@mq1'], state: 'running' };
  const answers = {
    'GET nodes': members,
    'GET queues/%2F/q': withoutStatistics(queue),
    'GET queues/%2F/q/bindings': 500,
  };
  const { code, stdout } = await ask({ ...answers, 'GET policies/%2F': 401 }, 'describe-queue q --timeout 2 -o json');
  const described = JSON.parse(stdout);
  expect([code, described.replicas]).toEqual([0, [{ node: 'rabbit@mq1', state: null }]]);
  for (const key of ['messages', 'publish_rate', 'settings', 'policies', 'bindings', 'dead_letters', 'consumers'])
    expect(described[key], key).toBeNull();
  expect(described.health.not_checked).toContainEqual(expect.objectContaining({ check: 'queue-length' }));
});
