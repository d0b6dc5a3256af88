import { expect, test } from 'vitest';
import { mirrors, quorum } from '../../../src/checks/preflight/cluster-health.ts';
import { toStored } from '../../../src/checks/preflight/verdict.ts';
import { Unavailable } from '../../../src/errors.ts';
import { failedCheck, member, problem, restart, survey, three, upgradeTo, verdictLines } from './surveys.ts';

const critical = 'health/checks/node-is-quorum-critical';
const unsynchronised = 'health/checks/node-is-mirror-sync-critical';
const queue = (name: string, virtual_host = '/', type = 'quorum') => ({ name, virtual_host, type });
const members = (count: number) => Array.from({ length: count }, (_, at) => `rabbit@mq${at + 1}`);

test('nothing is critical', async () => {
  expect(verdictLines(await quorum(three(), restart()))).toEqual([
    'ok: no queue, stream or Raft component depends on a single node',
  ]);
});

test('distinguishes too few replicas from offline replicas', async () => {
  const answers = { [critical]: failedCheck({ queues: [queue('lonely', '/shop'), queue('behind')] }) };
  const queues = [
    { name: 'lonely', vhost: '/shop', type: 'quorum', members: members(1) },
    { name: 'behind', vhost: '/', type: 'quorum', members: members(3) },
  ];
  const found = await quorum(
    survey([member('rabbit@mq1', { answers }), member('rabbit@mq2'), member('rabbit@mq3')], { queues }),
    restart(),
  );
  expect(found.map(({ lasting, override, node }) => [node, lasting, override])).toEqual([
    ['rabbit@mq1', 'structural', 'unavailable-queues'],
    ['rabbit@mq1', 'transient', undefined],
  ]);
  expect(verdictLines(found)[0]).toContain('lonely in /shop');
  expect(verdictLines(found)[1]).toContain('behind');
});

test('suggests commands that add replicas: one per node, for quorum queues, a stream, or both', async () => {
  const [, mq2, mq3] = members(3);
  const advice = async (...types: readonly string[]) => {
    const names = types.map((type, at) => ({ name: `${type}${at}`, vhost: '/', type }));
    const answers = { [critical]: failedCheck({ queues: names.map(({ name, type }) => queue(name, '/', type)) }) };
    const queues = names.map((entry) => ({ ...entry, members: members(1) }));
    const facts = [member('rabbit@mq1', { answers }), ...[mq2, mq3].map((name = '') => member(name))];
    const [found] = (await quorum(survey(facts, { queues }), restart())).map(toStored);
    return found?.message.split('\n').slice(2);
  };
  expect(await advice('quorum', 'quorum')).toEqual([`  rabbitctl grow ${mq2} all`, `  rabbitctl grow ${mq3} all`]);
  expect(await advice('stream')).toEqual([
    `  rabbitctl add_replica stream0 ${mq2}`,
    `  rabbitctl add_replica stream0 ${mq3}`,
  ]);
  expect(await advice('quorum', 'stream')).toEqual([
    `  rabbitctl add-node --with-replicas ${mq2}`,
    `  rabbitctl add-node --with-replicas ${mq3}`,
  ]);
});

test('suggests removing replicas on former members first', async () => {
  const answers = { [critical]: failedCheck({ queues: [queue('q'), queue('log', '/', 'stream')] }) };
  const queues = ['quorum', 'stream'].map((type) => ({
    ...{ name: type === 'stream' ? 'log' : 'q', vhost: '/', type },
    members: ['rabbit@mq1', 'rabbit@mq2', 'rabbit@gone'],
  }));
  const [found] = (await quorum(three({ answers }, { queues }), restart())).map(toStored);
  expect(found?.message.split('\n').slice(2, 4)).toEqual([
    '  rabbitctl shrink rabbit@gone',
    '  rabbitctl delete_replica log rabbit@gone',
  ]);
});

test.each([
  [['rabbit@mq1'], 'structural'],
  [['rabbit@mq1', 'rabbit@mq2'], 'structural'],
  [['rabbit@mq1', 'rabbit@mq2', 'rabbit@mq3'], 'transient'],
  // Stopping one node leaves one of three replicas, because the third is on a removed node.
  [['rabbit@mq1', 'rabbit@mq2', 'rabbit@gone'], 'structural'],
  [['rabbit@mq1', 'rabbit@mq2', 'rabbit@mq3', 'rabbit@gone', 'rabbit@gone2'], 'structural'],
] as const)('replicas on %j', async (replicas, lasting) => {
  const answers = { [critical]: failedCheck({ queues: [queue('q')] }) };
  const queues = [{ name: 'q', vhost: '/', type: 'quorum', members: replicas }];
  const [verdict] = await quorum(three({ answers }, { queues }), restart());
  expect(verdict).toMatchObject({ lasting });
});

test("RabbitMQ's internal Raft groups, which have no vhost, are a structural problem only with two nodes", async () => {
  const answers = { [critical]: failedCheck({ queues: [queue('rabbit_stream_coordinator', '(not applicable)', '')] }) };
  const [two] = (await quorum(survey([member('rabbit@mq1', { answers }), member('rabbit@mq2')]), restart())).map(
    toStored,
  );
  expect(two).toMatchObject({ lasting: 'structural' });
  expect(two?.message).toContain(': rabbit_stream_coordinator\n');
  const [others] = await quorum(three({ answers }), restart());
  expect(others).toMatchObject({ lasting: 'transient' });
});

test('before 3.8.10, reads critical queues from the stderr of the node tool', async () => {
  const answers = { [critical]: undefined };
  const toolError = { result: 'error', message: 'Node reported local queues', queues: [queue('lonely')] };
  const tools = { check_if_node_is_quorum_critical: { code: 69, stderr: JSON.stringify(toolError) } };
  const queues = [{ name: 'lonely', vhost: '/', type: 'quorum', members: members(1) }];
  const old = survey([member('rabbit@mq1', { version: '3.8.9', answers, tools })], { queues });
  expect(verdictLines(await quorum(old, restart()))[0]).toMatch(
    /^blocker rabbit@mq1: .*lonely\n(.*\n)*.*\[unavailable-queues\]$/,
  );
  const fine = { check_if_node_is_quorum_critical: { code: 0, stdout: '{"result":"ok"}' } };
  const healthy = survey([member('rabbit@mq1', { version: '3.8.9', answers, tools: fine })]);
  expect(verdictLines(await quorum(healthy, restart()))[0]).toMatch(/^ok/);
});

test('reports a node that cannot be asked, unless the reach check already does', async () => {
  const cut = { answers: { [critical]: new Unavailable('cut short', { hint: 'again' }) } };
  expect(verdictLines(await quorum(survey([member('rabbit@mq1', cut), member('rabbit@mq2')]), restart()))).toEqual([
    'blocker rabbit@mq1: could not be checked: cut short\nagain',
  ]);
  const unreached = { ...cut, ...problem('ssh', new Unavailable('no way')) };
  expect(await quorum(survey([member('rabbit@mq1', unreached), member('rabbit@mq2')]), restart())).toMatchObject([
    { level: 'warning', unchecked: true },
  ]);
});

test('a node without a turn may be critical', async () => {
  const answers = { [critical]: failedCheck({ queues: [queue('lonely')] }) };
  const one = survey([member('rabbit@mq1', { answers }), member('rabbit@mq2')]);
  expect(verdictLines(await quorum(one, upgradeTo('4.0.9', { nodes: ['rabbit@mq2'] })))).toEqual([
    expect.stringMatching(/^ok/),
  ]);
});

test('mirrors: up to 3.13', async () => {
  const answers = { [unsynchronised]: failedCheck({ queues: [queue('ha.q', '/', 'classic')] }) };
  const old = [member('rabbit@mq1', { version: '3.10.8', answers })];
  const found = 'blocker rabbit@mq1: mirrored queues have no synchronised mirror elsewhere: ha.q\n';
  const queues = [{ name: 'ha.q', vhost: '/', type: 'classic', slave_nodes: ['rabbit@mq2'] }];
  expect(verdictLines(await mirrors(survey(old, { queues }), restart()))).toEqual([
    `${found}To synchronise their mirrors:\n  rabbitctl sync_queue ha.q`,
  ]);
  expect(verdictLines(await mirrors(survey(old), restart()))).toEqual([
    expect.stringContaining(`${found}To give a queue a mirror, let its policy ask for a second running node`),
  ]);
  expect(verdictLines(await mirrors(three({ version: '3.10.8' }), restart()))).toEqual([
    'ok: every mirrored queue has a synchronised mirror',
  ]);
  expect(await mirrors(three({ version: '4.0.5', answers }), restart())).toEqual([]);
});

test('does not block on queues that the run synchronises, unless they have no mirrors', async () => {
  const answers = { [unsynchronised]: failedCheck({ queues: [queue('ha.q', '/', 'classic')] }) };
  const asked = (mirrorsOn: readonly string[]) =>
    mirrors(
      three(
        { version: '3.10.8', answers },
        { queues: [{ name: 'ha.q', vhost: '/', type: 'classic', slave_nodes: mirrorsOn }] },
      ),
      restart({ nodes: ['rabbit@mq1'], syncMirrors: true }),
    );
  expect(verdictLines(await asked(['rabbit@mq2']))).toEqual([
    expect.stringMatching(/^warning rabbit@mq1: .*ha\.q\. The run/),
  ]);
  expect(verdictLines(await asked([]))).toEqual([expect.stringMatching(/^blocker rabbit@mq1/)]);
});
