import { expect, test } from 'vitest';
import { shape } from '../../../src/checks/preflight/capacity.ts';
import { membership } from '../../../src/checks/preflight/cluster-health.ts';
import { Unavailable } from '../../../src/errors.ts';
import { type Facts, member, problem, restart, survey, verdictLines } from './surveys.ts';

const names = ['rabbit@mq1', 'rabbit@mq2', 'rabbit@mq3'] as const;
const seen = (name: string, more: object = {}) => ({
  name,
  running: true,
  being_drained: false,
  partitions: [],
  ...more,
});
const all = names.map((name) => seen(name));
const found = async (...facts: readonly Facts[]) =>
  verdictLines(await membership(survey(names.map((name, at) => member(name, facts[at]))), restart()));

test('passes if all members agree', async () => {
  expect(await found()).toEqual(['ok: 3 members, all running, none partitioned, none drained']);
});

test('reports a down node once, although two nodes see it', async () => {
  const view = [seen(names[0]), seen(names[1]), { name: names[2], running: false }];
  const silent = { overview: undefined, ...problem('http', new Unavailable('nothing listens')) };
  expect(await found({ view }, { view }, silent)).toEqual([
    expect.stringMatching(/^blocker rabbit@mq3: is down or cut off .*\n.*rabbitctl doctor rabbit@mq3\n/),
  ]);
  expect(await found({ view }, { view }, { ...silent, probe: undefined })).toEqual([
    'blocker rabbit@mq3: is down\nStart it: rabbitctl start-node rabbit@mq3\nIf it never comes back: rabbitctl remove-node rabbit@mq3',
  ]);
});

test('treats a responding node that a peer cannot see as partitioned, not down', async () => {
  const here = [seen(names[0]), seen(names[1]), { name: names[2], running: false }];
  const isolatedView = [{ name: names[0], running: false }, { name: names[1], running: false }, seen(names[2])];
  expect(
    (await found({ view: here }, { view: here }, { view: isolatedView })).map((line) => line.split(':')[0]),
  ).toEqual([...['blocker rabbit@mq1', 'blocker rabbit@mq2', 'blocker rabbit@mq3', 'blocker rabbit@mq3']]);
});

test('blocks on a partition that any node reports', async () => {
  const view = [seen(names[0], { partitions: [names[2]] }), seen(names[1]), seen(names[2])];
  expect(await found({ view }, {}, {})).toEqual([
    expect.stringMatching(/^blocker rabbit@mq1: does not see rabbit@mq3: the cluster is partitioned\nFix/),
  ]);
});

test('blocks on a node with a different member list', async () => {
  expect(await found({}, {}, { view: all.slice(1) })).toEqual([
    expect.stringMatching(
      /^blocker rabbit@mq3: counts rabbit@mq2, rabbit@mq3 as members, unlike the others\n.*rabbitctl -n rabbit@mq3 cluster_status$/,
    ),
  ]);
});

test('advises to repair a node that was reset', async () => {
  const [finding = ''] = await found({}, {}, { view: all.slice(2) });
  expect(finding.match(/rabbitctl .*/g)).toEqual(['rabbitctl repair-node rabbit@mq3']);
});

test('advises no stop of a node that is alone, unless a majority lists it', async () => {
  const findings = await found({}, { view: all.slice(1, 2) }, { view: all.slice(2) });
  expect(findings.join('\n').match(/rabbitctl .*/g)).toEqual([
    'rabbitctl -n rabbit@mq2 cluster_status',
    'rabbitctl -n rabbit@mq3 cluster_status',
  ]);
});

test('detects a drained node over HTTP or, on older versions, with the node tool', async () => {
  const drained = [
    'blocker rabbit@mq2: is under maintenance: it accepts no clients and leads no queues\nContinue the run that drained it, or end the maintenance: rabbitctl -n rabbit@mq2 revive',
  ];
  expect(await found({ view: [seen(names[0]), seen(names[1], { being_drained: true }), seen(names[2])] })).toEqual(
    drained,
  );
  const view = names.map((name) => ({ name, running: true, partitions: [] }));
  const status = {
    maintenance_status: {
      [names[0]]: 'not under maintenance',
      [names[1]]: '\u001b[31mmarked for maintenance\u001b[0m',
    },
  };
  const tools = { cluster_status: { code: 0, stdout: JSON.stringify(status) } };
  expect(await found({ version: '3.8.9', view, tools }, { view }, { view })).toEqual(drained);
});

test('does not pass unless all nodes were checked', async () => {
  expect(await found({}, {}, { overview: undefined, view: undefined })).toEqual([
    expect.stringMatching(/^warning: not checked/),
  ]);
});

test.each([
  [1, 'warning: a single node'],
  [2, 'warning: two nodes'],
  [3, 'ok: 3 nodes'],
  [4, 'warning: 4 nodes: an even number tolerates no more failures than 3 nodes do'],
  [5, 'ok: 5 nodes'],
])('%i nodes', async (count, words) => {
  const members = Array.from({ length: count }, (_, at) => member(`rabbit@mq${at}`));
  expect(verdictLines(await shape(survey(members), restart()))[0]).toContain(words);
});
