import { expect, test, vi } from 'vitest';
import {
  alarms,
  initialSync,
  inventory,
  leaders,
  metadataStore,
  vhosts,
} from '../../../src/checks/preflight/cluster-health.ts';
import { Unavailable } from '../../../src/errors.ts';
import { failedCheck, member, restart, survey, three, verdictLines } from './surveys.ts';

const unelected = 'health/checks/quorum-queues-without-elected-leaders/all-vhosts';

test('reports an alarm on any node once', async () => {
  const answers = { 'health/checks/alarms': failedCheck({ alarms: [{ node: 'rabbit@mq2', resource: 'memory' }] }) };
  expect(verdictLines(await alarms(three({ answers }), restart()))).toEqual([
    expect.stringMatching(/^blocker: rabbit@mq2 has a memory alarm: publishers are blocked/),
  ]);
  expect(verdictLines(await alarms(three(), restart()))).toEqual(['ok: no alarm']);
});

test('a virtual host that is down on one node', async () => {
  const answers = { 'health/checks/virtual-hosts': failedCheck({ 'virtual-hosts': ['/shop'] }) };
  const found = await vhosts(survey([member('rabbit@mq1'), member('rabbit@mq2', { answers })]), restart());
  expect(verdictLines(found)).toEqual([expect.stringMatching(/^blocker rabbit@mq2: virtual hosts are down: \/shop\n/)]);
  expect(verdictLines(await vhosts(three(), restart()))).toEqual(['ok: every virtual host is up']);
});

const queue = (name: string, more: object) => ({ name, vhost: '/', type: 'quorum', state: 'running', ...more });

test.each([
  ['a leader', { leader: 'rabbit@mq1' }, true],
  ['a node alone', { type: 'classic', node: 'rabbit@mq1' }, true],
  ['no statistics yet', { state: undefined }, true],
  ['no leader', {}, false],
  // Observed: 4.0.5 still names the last leader of a queue that has lost its majority.
  ['a leader without a majority', { state: 'minority', leader: 'rabbit@mq1' }, false],
  ['a node that is down', { type: 'classic', state: 'down', node: 'rabbit@mq1' }, false],
] as const)('a queue with %s', async (_what, more, fine) => {
  const [verdict] = verdictLines(await leaders(three({}, { queues: [queue('q', more)] }), restart()));
  expect(verdict).toMatch(fine ? /^ok/ : /^blocker: queues without a leader, or down: q\n/);
});

test('includes the leader check of 4.1 and lists each queue once', async () => {
  const queues = ['a', 'b'].map((name) => ({ name, virtual_host: '/shop', type: 'quorum' }));
  const answers = { [unelected]: failedCheck({ queues }) };
  const known = [{ name: 'a', vhost: '/shop', type: 'quorum', state: 'minority' }];
  expect(verdictLines(await leaders(three({ version: '4.1.8', answers }, { queues: known }), restart()))[0]).toContain(
    'down: a in /shop, b in /shop\nStart',
  );
});

test('blocks if the queues cannot be listed', async () => {
  const problems = [{ what: 'queues' as const, error: new Unavailable('cut short') }];
  expect(verdictLines(await leaders(three({}, { queues: undefined, problems }), restart()))).toEqual([
    'blocker: could not be checked: cut short',
  ]);
});

const sync = 'check_if_new_quorum_queue_replicas_have_finished_initial_sync';

test('blocks on synchronising replicas from 3.13 on', async () => {
  const busy = { version: '3.13.7', tools: { [sync]: { code: 69 } } };
  expect(verdictLines(await initialSync(survey([member('rabbit@mq1', busy)]), restart()))).toEqual([
    'blocker rabbit@mq1: new replicas of quorum queues are still synchronising: wait until they finish',
  ]);
  const done = { version: '3.13.7', tools: { [sync]: { code: 0, stdout: '{"result":"ok"}' } } };
  expect(verdictLines(await initialSync(three(done), restart()))).toEqual(['ok: no replica is in its initial sync']);
  expect(await initialSync(three({ version: '3.12.14' }), restart())).toEqual([]);
});

test('a metadata store without its data: from 4.0.6 on', async () => {
  const answers = { 'health/checks/metadata-store/initialized/with-data': failedCheck({ reason: 'not initialized' }) };
  expect(
    verdictLines(await metadataStore(survey([member('rabbit@mq1', { version: '4.0.9', answers })]), restart())),
  ).toEqual([
    'blocker rabbit@mq1: the metadata store is unhealthy: not initialized\nA majority of its members must be running. List them: rabbitctl -n rabbit@mq1 metadata_store_status',
  ]);
  expect(verdictLines(await metadataStore(three({ version: '4.0.9' }), restart()))).toEqual([
    'ok: every metadata store has its data',
  ]);
  expect(await metadataStore(three({ version: '4.0.5', answers }), restart())).toEqual([]);
});

test.each([
  [['leader', 'follower', 'follower'], /^ok: every metadata store has its data$/],
  [['follower', 'follower', 'follower'], /^blocker: the metadata store is unhealthy: it has no leader\n/],
  [['leader', 'follower'], /^blocker: the metadata store is unhealthy: rabbit@mq3 is not in its group\n/],
  [['leader', 'follower', 'timeout'], /^blocker: the metadata store is unhealthy: rabbit@mq3 is timeout\n/],
])('Khepri with %j', async (states, words) => {
  const rows = states.map((state, index) => ({ 'Node Name': `rabbit@mq${index + 1}`, 'Raft State': state }));
  const tools = { metadata_store_status: { code: 0, stdout: JSON.stringify(rows) } };
  const flags = [{ name: 'khepri_db', state: 'enabled', stability: 'stable' }];
  expect(verdictLines(await metadataStore(three({ version: '4.0.9', tools }, { flags }), restart()))[0]).toMatch(words);
  expect(verdictLines(await metadataStore(three({ version: '4.3.6', tools }), restart()))[0]).toMatch(words);
});

test.each([
  ['follower', /^ok/],
  ['noproc', /rabbit@mq3 is noproc/],
])('takes the initial sync and a member that is %s from one question to each node', async (state, verdict) => {
  const group = ['leader', 'follower', state].map((one, at) => `metadata_member rabbit@mq${at + 1} ${one}\n`).join('');
  const tools = { eval: { code: 0, stdout: `initial_sync_done\n${group}plugins_file /etc/enabled_plugins\nok\n` } };
  const surveyed = three({ version: '4.3.6', tools });
  const calls = surveyed.members.map(({ member }) => vi.spyOn(member.node, 'tool'));
  expect(verdictLines(await initialSync(surveyed, restart()))).toEqual([expect.stringMatching(/^ok/)]);
  expect(verdictLines(await metadataStore(surveyed, restart()))).toEqual([expect.stringMatching(verdict)]);
  expect(calls.map(({ mock }) => mock.calls.length)).toEqual([1, 1, 1]);
});

test('before a join, a node that gives no inventory is not checked, and blocks nothing', async () => {
  const judge = async (stdout: string, code = 0) => {
    const members = [member('rabbit@mq1', { tools: { eval: { code, stdout } } })];
    return verdictLines(await inventory()(survey(members), restart()));
  };
  expect(await judge('replicas_asked\n')).toEqual([expect.stringMatching(/^ok/)]);
  expect(await judge('partial AA== \nreplicas_asked\n')).toEqual([]);
  expect(await judge('', 70)).toEqual([expect.stringMatching(/^warning: not checked: rabbit@mq1 does not report/)]);
});
