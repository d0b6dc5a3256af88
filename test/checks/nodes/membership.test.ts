import { expect, test } from 'vitest';
import { ApiUnavailable, LoginRefused, NoConnectionInTime } from '../../../src/api/errors.ts';
import { thisOwner } from '../../../src/cluster/stored-runs/lock-record.ts';
import { TimedOut, Unavailable } from '../../../src/errors.ts';
import { takeHealth } from '../../../src/health/take-health.ts';
import { clusterOf, downRow, findingLines, healthOf, nodeOf, row, three, usualLimits } from '../clusters.ts';

const [mq1, mq2, mq3] = three;
const refused = new ApiUnavailable('refused', 'nothing listens on mq3:15672', { reached: false });

test('passes a healthy cluster', async () => {
  const report = await healthOf();
  expect(report).toMatchObject({ level: 'ok', findings: [], notChecked: [], totals: { connections: 1 } });
  expect(report.passed).toHaveLength(32);
  expect(report.nodes.map(({ name, running, version }) => ({ name, running, version }))).toEqual(
    three.map((name) => ({ name, running: true, version: '4.0.5' })),
  );
});

test('reports a down node once, from the view of its peers, without failing', async () => {
  const view = [row(mq1), row(mq2), downRow(mq3)];
  const report = await healthOf([{ view }, { view }, { silent: refused }]);
  expect(findingLines(report)).toEqual(['critical running rabbit@mq3: is down']);
  expect(report).toMatchObject({
    level: 'critical',
    findings: [
      { advice: 'Start it: rabbitctl start-node rabbit@mq3\nIf it never comes back: rabbitctl remove-node rabbit@mq3' },
    ],
  });
  expect(report.nodes.at(-1)).toMatchObject({ name: mq3, running: false, answers: false });
});

test('reports a partition from both sides', async () => {
  const here = [row(mq1), row(mq2), downRow(mq3)];
  const isolatedView = [downRow(mq1), downRow(mq2), row(mq3)];
  expect(findingLines(await healthOf([{ view: here }, { view: here }, { view: isolatedView }])).toSorted()).toEqual([
    'critical partitions rabbit@mq1: does not see rabbit@mq3: the cluster is partitioned',
    'critical partitions rabbit@mq2: does not see rabbit@mq3: the cluster is partitioned',
    'critical partitions rabbit@mq3: does not see rabbit@mq1: the cluster is partitioned',
    'critical partitions rabbit@mq3: does not see rabbit@mq2: the cluster is partitioned',
  ]);
});

test('reports a partition that outlasts the network failure', async () => {
  expect(findingLines(await healthOf([{ row: { partitions: [mq3] } }]))).toEqual([
    'critical partitions rabbit@mq1: does not see rabbit@mq3: the cluster is partitioned',
  ]);
});

test('reports a reset node that lists only itself as a member', async () => {
  const others = { view: [downRow(mq1), row(mq2), row(mq3)] };
  expect(findingLines(await healthOf([{ view: [row(mq1)] }, others, others]))).toEqual([
    'critical members rabbit@mq1: counts rabbit@mq1 as members, unlike the others',
  ]);
});

test('reports a configured node that is not a member and does not answer', async () => {
  const members = [mq1, mq2];
  const nodes = [...members.map((name) => nodeOf(name, members)), nodeOf(mq3, [], { silent: refused })];
  const report = await takeHealth(clusterOf(nodes, members), { limits: usualLimits, skip: [], apiOnly: false });
  expect(findingLines(report)).toEqual([
    'warning members rabbit@mq3: is named in the config file, but is not a member and does not answer: nothing listens on mq3:15672',
  ]);
});

test('reports a running node that does not answer, and allows for a missing plugin', async () => {
  expect(findingLines(await healthOf([{}, {}, { silent: refused }]))).toEqual([
    'critical reach rabbit@mq3: is running according to its peers, but does not answer: nothing listens on mq3:15672',
  ]);
  const view = [row(mq1), row(mq2), row(mq3, { enabled_plugins: ['rabbitmq_management_agent'] })];
  expect(findingLines(await healthOf([{ view }, { view }, { silent: refused }]))).toEqual([
    'warning reach rabbit@mq3: cannot be queried directly: the management plugin is not enabled there',
  ]);
});

test('detects a missing plugin from the listeners that the peers report', async () => {
  const view = [row(mq1), row(mq2), row(mq3, { enabled_plugins: undefined })];
  const listeners = [mq1, mq3].map((node) => ({ node, protocol: 'amqp', port: 5672 }));
  const overview = { node: mq1, rabbitmq_version: '4.0.5', listeners };
  const report = await healthOf([{ view, answers: { 'GET overview': overview } }, { view }, { silent: refused }]);
  expect(findingLines(report)).toContain(
    'warning reach rabbit@mq3: cannot be queried directly: the management plugin is not enabled there',
  );
});

test('reports a drained node, even if it does not answer', async () => {
  const view = [row(mq1), row(mq2), row(mq3, { being_drained: true })];
  const report = await healthOf([{ view }, { view }, { silent: refused }]);
  expect(findingLines(report)).toEqual([
    'warning maintenance rabbit@mq3: is under maintenance: it accepts no clients and leads no queues',
  ]);
  expect(report.findings[0]?.advice).toContain('rabbitctl -n rabbit@mq3 revive');
});

test('reports every node and passes no check if no node answers', async () => {
  const silent = new Unavailable('no answer within 10 s', { hint: 'Is it on?' });
  const report = await healthOf([{ silent }, { silent }, { silent }], { skip: ['clock'] });
  expect(findingLines(report)).toEqual(
    three.map((name) => `critical reach ${name}: does not answer: no answer within 10 s`),
  );
  expect(report.passed).toEqual([]);
});

const late = new TimedOut('no answer to GET /api/overview at mq1:15672 within 10 s');

test('reports a hanging broker, not the peers that wait for it', async () => {
  const report = await healthOf([{ heldUp: late }, { silent: late }, { heldUp: late }], { skip: ['clock'] });
  expect(findingLines(report)).toEqual([
    'critical reach rabbit@mq2: hangs: its port accepts connections but does not answer, and rabbit@mq1, rabbit@mq3 wait for it',
  ]);
  const reason = 'it answers local requests, but cluster-wide requests wait for rabbit@mq2';
  expect(report.notChecked.filter(({ check }) => check === 'reach')).toEqual([
    { check: 'reach', node: mq1, reason },
    { check: 'reach', node: mq3, reason },
  ]);
  expect(report.nodes.map(({ running }) => running)).toEqual([true, false, true]);
});

test('reports a hanging broker that its peers consider down', async () => {
  const view = [row(mq1), row(mq2), downRow(mq3)];
  const report = await healthOf([{ view }, { view }, { silent: late }]);
  expect(findingLines(report)).toEqual([
    'critical running rabbit@mq3: is reported down by its peers, and hangs: its port accepts connections but does not answer',
  ]);
  expect(report.findings[0]?.advice).toContain('--signal=KILL --pidfile /var/lib/rabbitmq/mnesia/rabbit@mq3.pid');
});

test('reports a node blocked by an unknown peer, and does not treat dropped packets as a hang', async () => {
  const report = await healthOf([{ heldUp: late }, { silent: new NoConnectionInTime('no connection') }], {
    skip: ['clock'],
  });
  expect(findingLines(report)).toEqual([
    `critical reach rabbit@mq1: answers, but does not report its view of the cluster: ${late.message}`,
    'critical reach rabbit@mq2: is running according to its peers, but does not answer: no connection',
  ]);
});

test('detects suspended listeners from a closed port that the peers list', async () => {
  const listeners = [
    { node: mq1, protocol: 'amqp', port: 5672 },
    { node: mq3, protocol: 'http', port: 15672 },
  ];
  const overview = { node: mq1, rabbitmq_version: '4.0.5', listeners };
  const report = await healthOf([{ answers: { 'GET overview': overview } }, {}, { silent: refused }]);
  const found = report.findings.find(({ check }) => check === 'reach');
  expect(found?.advice).toContain('rabbitctl -n rabbit@mq3 resume_listeners');
});

test('a login that every node refuses is an error, not a finding', async () => {
  const silent = new LoginRefused('the user ops is refused', { credentialsGiven: true });
  await expect(healthOf([{ silent }, { silent }, { silent }])).rejects.toBe(silent);
});

test('a login that one node refuses is a finding of that node', async () => {
  const silent = new LoginRefused('the user ops is refused', { credentialsGiven: true });
  expect(findingLines(await healthOf([{}, { silent }]))).toEqual([
    'critical reach rabbit@mq2: answers, but refuses access: the user ops is refused',
  ]);
});

const lock = (more: object = {}) => ({
  'GET global-parameters': [
    {
      name: 'rabbitctl_lock',
      value: {
        ...{ run: '20261221-030000-ab12', kind: 'restart', members: three, beat: 7, paused: false },
        ...{ owner: { user: 'ann', host: 'bastion', pid: 4711 }, started: '2026-12-21T03:00:00Z' },
        ...{ heartbeat: new Date().toISOString(), node: mq2, state: 'stop' },
        ...more,
      },
    },
  ],
});

test('leaves a node that a run has stopped to that run, but reports another down node', async () => {
  const facts = { view: [row(mq1), downRow(mq2), downRow(mq3)], answers: lock() };
  const report = await healthOf([facts, { silent: refused }, { silent: refused }]);
  expect(report.run).toMatchObject({ command: 'rolling-restart', standing: 'at-work', node: mq2, state: 'stop' });
  const advice = new Map(report.findings.map((finding) => [finding.node, finding.advice]));
  expect(advice.get(mq2)).toBe(
    'rolling-restart is working on rabbit@mq2 (stop). It was started by ann on bastion (process 4711).\nLet the run handle this node. Show its progress: rabbitctl rolling-restart status',
  );
  // The run waits for it: start-node is allowed.
  expect(advice.get(mq3)).toMatch(/^Start it: rabbitctl start-node rabbit@mq3\n/);
  expect(report).toMatchObject({ level: 'critical' });
});

test('leaves the nodes that stop-cluster has stopped to that run, also while it stops the next one', async () => {
  const facts = { view: [row(mq1), downRow(mq2), downRow(mq3)], answers: lock({ kind: 'stop-cluster' }) };
  const report = await healthOf([facts, { silent: refused }, { silent: refused }]);
  const advice = report.findings.filter(({ check }) => check === 'running').map((finding) => finding.advice);
  expect(advice).toEqual([expect.stringMatching(/^stop-cluster is/), expect.stringMatching(/^stop-cluster is/)]);
});

test('advises resuming a run that is paused or has lost its owner', async () => {
  const view = [row(mq1), row(mq2, { being_drained: true }), row(mq3)];
  const { user, host } = thisOwner();
  for (const [more, command] of [
    [{ paused: true }, 'rolling-restart --take-over resume'],
    [{ heartbeat: '2026-12-21T00:00:00Z' }, 'rolling-restart --take-over resume'],
    [{ paused: true, owner: { user, host, pid: 4711 } }, 'rolling-restart resume'],
  ] as const) {
    const report = await healthOf([{ view, answers: lock(more) }, { view }, { view }]);
    expect(report.findings).toMatchObject([
      { check: 'lock-out', level: 'critical', advice: expect.stringContaining(command) },
      { check: 'maintenance', advice: expect.stringContaining(command) },
    ]);
  }
});

test('reports that the user may not see runs', async () => {
  const hidden = { 'GET global-parameters': new LoginRefused('no', { credentialsGiven: true }) };
  const view = [row(mq1), downRow(mq2), row(mq3)];
  const report = await healthOf([{ view, answers: hidden }, { silent: refused }, { view }]);
  expect(report.run).toBeUndefined();
  expect(report.findings[0]?.advice).toMatch(/policymaker.*\nStart it: rabbitctl start-node rabbit@mq2/);
});

test('does not advise to revive a node that was drained and has not booted since', async () => {
  const view = [row(mq1), row(mq2), row(mq3, { running: false, being_drained: true })];
  const { findings } = await healthOf([{ view }, { view }, { silent: refused }]);
  expect(findings.filter(({ node }) => node === mq3).map(({ check }) => check)).toEqual(['running']);
});
