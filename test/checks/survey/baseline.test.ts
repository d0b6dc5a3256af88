import { expect, test } from 'vitest';
import { type Baseline, takeBaseline } from '../../../src/checks/survey/baseline.ts';
import type { Cluster } from '../../../src/cluster/cluster.ts';
import { newProbeId } from '../../../src/cluster/probe-names.ts';
import { compareBaseline } from '../../../src/runs/steps/verify.ts';
import { api, member, verdictLines } from '../preflight/surveys.ts';

const durable = { durable: true, auto_delete: false, exclusive: false, type: 'classic', state: 'running' };

test('records durable queues that outlive their clients, the leaders of replicated queues and node versions', async () => {
  const queues = [
    { ...durable, vhost: '/', name: 'b', node: 'rabbit@mq1' },
    { ...durable, vhost: '/', name: 'a', type: 'quorum', exclusive: null, leader: 'rabbit@mq2', state: 'minority' },
    { ...durable, vhost: '/', name: 'mine', exclusive: true, node: 'rabbit@mq1' },
    { ...durable, vhost: '/', name: 'passing', auto_delete: true, node: 'rabbit@mq1' },
    { ...durable, vhost: '/', name: 'transient', durable: false, node: 'rabbit@mq1' },
    { ...durable, vhost: '/', name: 'session', arguments: { 'x-expires': 60_000 }, node: 'rabbit@mq1' },
    { ...durable, vhost: '/', name: 'by policy', effective_policy_definition: { expires: 9 }, node: 'rabbit@mq1' },
  ];
  const members = ['rabbit@mq2', 'rabbit@mq1'].map((name) => member(name).member);
  const cluster = { api: api({ queues }, '4.0.5') } as unknown as Cluster;
  expect(await takeBaseline(cluster, members)).toEqual({
    ...{ queues: ['/\0a', '/\0b'], leaderless: ['/\0a'], messages: null, connections: null },
    leaders: { 'rabbit@mq2': 1 },
    members: ['rabbit@mq1', 'rabbit@mq2'],
    versions: { 'rabbit@mq1': '4.0.5', 'rabbit@mq2': '4.0.5' },
  });
});

test('leaves out the queues of a probe, whose deletion would pause the run', async () => {
  const id = newProbeId(Date.now());
  const queues = [id, 'rabbitctl-probe'].map((vhost) => ({ ...durable, vhost, name: `${id}.1.classic` }));
  const cluster = { api: api({ queues }, '4.0.5') } as unknown as Cluster;
  expect(await takeBaseline(cluster, [])).toMatchObject({ queues: [] });
});

test('counts the messages of the queues themselves, not those of the statistics', async () => {
  const queues = [
    { ...durable, vhost: '/', name: 'orders', node: 'rabbit@mq1', messages: 3000 },
    { ...durable, vhost: '/', name: 'replies', exclusive: true, node: 'rabbit@mq1', messages: 5 },
  ];
  const overview = { queue_totals: { messages: 1000 } };
  const cluster = { api: api({ queues, overview }, '4.0.5') } as unknown as Cluster;
  expect(await takeBaseline(cluster, [])).toMatchObject({ messages: 3000 });
});

const before: Baseline = {
  ...{ queues: ['/\0a', '/shop\0b'], leaderless: [], messages: 7, connections: 3, leaders: { 'rabbit@mq1': 2 } },
  members: ['rabbit@mq1', 'rabbit@mq2'],
  versions: { 'rabbit@mq1': '4.0.5', 'rabbit@mq2': '4.0.5' },
};
const versions = { 'rabbit@mq1': '4.0.9', 'rabbit@mq2': '4.0.9' };

test('reports the totals if nothing is missing', () => {
  const after = { ...before, versions, messages: 0, connections: 1, leaders: {}, queues: [...before.queues, '/\0new'] };
  expect(verdictLines(compareBaseline(before, after))).toEqual([
    'warning: the durable queues held 7 messages before the run, and hold 0 now. That is normal if consumers have caught up. Otherwise the restarts may have dropped messages that were not published as persistent. Check the queues: rabbitctl list_queues --all-vhosts name messages',
    'ok: the cluster runs 4.0.9, and has 3 durable queues (before the run: 2) with 0 messages (before the run: 7). Clients have 1 connection (before the run: 3).',
  ]);
});

test('reports a node that no longer leads a queue', () => {
  const led = { ...before, leaders: { 'rabbit@mq1': 3, 'rabbit@mq2': 3 } };
  expect(verdictLines(compareBaseline(led, { ...led, versions, leaders: { 'rabbit@mq1': 6 } }))[0]).toBe(
    'warning: rabbit@mq2 leads no queue any more: rabbitctl rebalance-leaders',
  );
});

test('a missing or leaderless queue is a blocker; mixed versions are a warning', () => {
  const mixed = { 'rabbit@mq1': '4.0.9', 'rabbit@mq2': '4.0.5' };
  const after = { ...before, queues: ['/\0a'], leaderless: ['/\0a'], members: ['rabbit@mq1'], versions: mixed };
  expect(verdictLines(compareBaseline(before, after)).slice(0, -1)).toEqual([
    'blocker: queues that existed before are missing: b in /shop',
    'blocker: queues have lost their leader: a',
    'blocker: previous members are missing: rabbit@mq2',
    'warning: members run 4.0.9 and 4.0.5',
  ]);
});

test('ignores a queue that had no leader before the run', () => {
  const lame = { ...before, leaderless: ['/\0a'] };
  expect(verdictLines(compareBaseline(lame, { ...lame, versions }))).toEqual([expect.stringMatching(/^ok/)]);
});

test('truncates a long list of names', () => {
  const queues = Array.from({ length: 12 }, (_, at) => `/\0q${at}`);
  const [verdict] = verdictLines(compareBaseline({ ...before, queues }, { ...before, queues: [] }));
  expect(verdict).toMatch(/q0, q1, q2, q3, q4 and 7 more$/);
});

test('mirrors that the restarts have left empty are reported', () => {
  const after = { ...before, versions, unsynchronised: ['/\0a', '/shop\0b'] };
  expect(verdictLines(compareBaseline({ ...before, unsynchronised: ['/\0a'] }, after))[0]).toMatch(
    /^warning: some mirrors of b in \/shop are no longer synchronised\. When the queue can be blocked for a while: rabbitctl sync_queue -p VHOST NAME/,
  );
});

test('does not take an unknown number of messages for a drop', () => {
  expect(verdictLines(compareBaseline(before, { ...before, messages: null }))).toEqual([
    expect.stringMatching(/^warning: not checked/),
    expect.stringMatching(/an unknown number of messages \(before the run: 7\)/),
  ]);
});

test.each([
  ['a message that a consumer is about to take', 1, true, false],
  ['a message without a consumer', 1, false, true],
  ['a backlog with a consumer', 5000, true, true],
])('warns if %s is gone: %i, %s, %s', async (_, messages, hasConsumer, warns) => {
  const queue = { ...durable, vhost: '/', name: 'orders', node: 'rabbit@mq1', messages };
  const consumer = { queue, channel_details: { connection_name: 'client' } };
  const answers = { queues: [queue], overview: {}, consumers: hasConsumer ? [consumer] : [] };
  const baseline = await takeBaseline({ api: api(answers, '4.0.5') } as unknown as Cluster, []);
  expect(
    verdictLines(compareBaseline(baseline, { ...baseline, messages: 0 }))
      .join()
      .includes('durable queues held'),
  ).toBe(warns);
});
