import { expect, test } from 'vitest';
import { ApiUnavailable } from '../../../src/api/errors.ts';
import { NotPermitted } from '../../../src/errors.ts';
import { findingJson } from '../../../src/health/report.ts';
import { downRow, failed, findingLines, healthOf, row, three } from '../clusters.ts';

const queue = (name: string, more: object) => ({
  name,
  vhost: '/',
  type: 'classic',
  state: 'running',
  node: 'n',
  ...more,
});
const healthWith = (...queues: readonly object[]) => healthOf([{ answers: { 'GET queues': queues } }]);

test('reports queues that are down or have no leader', async () => {
  const report = await healthWith(
    queue('fine', { messages: 1000 }),
    queue('down', { state: 'down' }),
    queue('lost', { type: 'quorum', vhost: '/shop', state: 'minority', leader: 'rabbit@mq1' }),
    queue('new', { type: 'quorum', state: 'running', node: undefined }),
  );
  expect(findingLines(report)).toEqual([
    'critical leaders: queues without a leader, or down: down, lost in /shop, new',
  ]);
});

test('adds the leader check of 4.1 without duplicates', async () => {
  const path = 'GET health/checks/quorum-queues-without-elected-leaders/all-vhosts';
  const queues = [
    { name: 'a', virtual_host: '/', type: 'rabbit_quorum_queue' },
    { name: 'b', virtual_host: '/', type: 'rabbit_quorum_queue' },
  ];
  const answers = { [path]: failed({ queues }), 'GET queues': [queue('a', { state: 'down' })] };
  const report = await healthOf([{ answers }]);
  expect(report.findings.map(findingJson)).toMatchObject([{ check: 'leaders', names: ['a', 'b'] }]);
});

test('lists the longest queue first and takes the level from it', async () => {
  const report = await healthWith(
    queue('a', { messages: 1001 }),
    queue('b', { messages: 12_034 }),
    queue('c', { messages: 3 }),
  );
  expect(findingLines(report)).toEqual([
    'warning queue-length: queues have more than 1,000 messages: b (12,034), a (1,001)',
  ]);
  expect(report.findings.map(findingJson)[0]).toMatchObject({ value: 12_034, names: ['b', 'a'] });
});

test('reports unacknowledged messages', async () => {
  expect(findingLines(await healthWith(queue('a', { messages: 2000, messages_unacknowledged: 1500 })))).toEqual([
    'warning queue-length: queues have more than 1,000 messages: a (2,000)',
    'warning unacknowledged: queues have more than 1,000 unacknowledged messages: a (1,500)',
  ]);
});

test('reports unsynchronised mirrors', async () => {
  const two = ['rabbit@mq2', 'rabbit@mq3'];
  const report = await healthWith(
    queue('fine', { slave_nodes: two, synchronised_slave_nodes: two }),
    queue('half', { slave_nodes: two, synchronised_slave_nodes: ['rabbit@mq2'] }),
    queue('none', { slave_nodes: ['rabbit@mq2'] }),
  );
  expect(findingLines(report)).toEqual([
    'warning mirrors: mirrored queues have mirrors that are not synchronised: half, none',
  ]);
});

test('reports a queue without the mirror that its policy asks for', async () => {
  const alone = (name: string, mode: string, copies?: number, exclusive = false) =>
    queue(name, { slave_nodes: [], exclusive, effective_policy_definition: { 'ha-mode': mode, 'ha-params': copies } });
  const report = await healthWith(
    alone('all', 'all'),
    alone('two', 'exactly', 2),
    alone('one', 'exactly', 1),
    alone('exclusive', 'all', undefined, true),
  );
  expect(findingLines(report)).toEqual(['warning mirrors: mirrored queues have no mirror: all, two']);

  const answers = { 'GET queues': [alone('all', 'all')] };
  const unreached = { silent: new ApiUnavailable('timeout', 'no answer', { reached: false }) };
  const seenByOne = async (view: readonly object[]) =>
    findingLines(await healthOf([{ answers, view }, unreached, unreached])).join();
  expect(await seenByOne(three.map((name) => row(name)))).toContain('no mirror');
  expect(await seenByOne([row(three[0]), ...three.slice(1).map(downRow)])).not.toContain('no mirror');
});

test('reports a failed queue list and skips a forbidden one', async () => {
  const late = new ApiUnavailable('timeout', 'no answer from mq1:15672 within 10 s', { reached: true });
  expect(findingLines(await healthOf([{ answers: { 'GET queues': late } }]))).toEqual([
    'warning leaders rabbit@mq1: did not answer this check: no answer from mq1:15672 within 10 s',
    'warning deprecated-features rabbit@mq1: did not answer this check: no answer from mq1:15672 within 10 s',
  ]);
  const hidden = await healthOf([{ answers: { 'GET queues': new NotPermitted('mon may not see queues') } }]);
  expect(hidden).toMatchObject({
    level: 'ok',
    notChecked: [
      'leaders',
      'leases',
      'queue-length',
      'unacknowledged',
      'unaccounted',
      'full',
      'deprecated-features',
    ].map((check) => ({
      check,
    })),
  });
  expect(hidden.passed).not.toContain('leaders');
});

test('reports nodes that are quorum-critical now or by replica count', async () => {
  const critical = (name: string) => ({
    name,
    readable_name: `queue '${name}' in vhost '/'`,
    type: 'quorum',
    virtual_host: '/',
  });
  const answers = {
    'GET health/checks/node-is-quorum-critical': failed({ queues: [critical('single'), critical('orders')] }),
    'GET queues': [
      queue('single', { type: 'quorum', leader: 'rabbit@mq1', members: ['rabbit@mq1'] }),
      queue('orders', { type: 'quorum', leader: 'rabbit@mq1', members: ['rabbit@mq1', 'rabbit@mq2', 'rabbit@mq3'] }),
    ],
  };
  expect(findingLines(await healthOf([{ answers }]))).toEqual([
    'warning quorum rabbit@mq1: queues have too few replicas to stay available without this node: single',
    'warning quorum rabbit@mq1: queues would lose their majority without this node: orders',
  ]);
});

test('a long stream is no backlog', async () => {
  expect((await healthWith(queue('audit', { type: 'stream', messages: 2000 }))).findings).toEqual([]);
});

test('asks a new queue for its totals, and passes nothing if it has none', async () => {
  const list = ({ query }: { query: Record<string, unknown> }) => [
    queue('new', query.enable_queue_totals ? { messages: 1500, messages_unacknowledged: 0 } : {}),
  ];
  expect(await healthOf([{ answers: { 'GET queues': list } }])).toMatchObject({
    findings: [{ value: 1500 }],
    notChecked: [{ check: 'unaccounted' }, { check: 'full' }],
  });
  const report = await healthOf([
    { version: '3.13.7', answers: { 'GET queues': [queue('new', { state: undefined })] } },
  ]);
  expect(
    report.notChecked.filter(({ reason }) => reason.startsWith('unknown for new')).map(({ check }) => check),
  ).toEqual(['leaders', 'mirrors', 'queue-length', 'unacknowledged', 'unaccounted', 'full']);
});

test('does not call a stream leaderless because the totals omit its node', async () => {
  const report = await healthWith(queue('audit', { type: 'stream', node: undefined }));
  expect(report).toMatchObject({ findings: [], notChecked: [{ check: 'leaders' }] });
});

test('checks the mirrors that a queue lists without statistics', async () => {
  const mirrored = queue('ha', { policy: 'ha', slave_nodes: ['b'], synchronised_slave_nodes: ['b'] });
  expect((await healthOf([{ version: '3.13.7', answers: { 'GET queues': [mirrored] } }])).passed).toContain('mirrors');
});

test('does not pass an empty list of mirrors without statistics', async () => {
  const alone = queue('ha', { policy: 'ha', slave_nodes: [], synchronised_slave_nodes: [] });
  const { notChecked } = await healthOf([{ version: '3.13.7', answers: { 'GET queues': [alone] } }]);
  expect(notChecked.map(({ check }) => check)).toContain('mirrors');
});
