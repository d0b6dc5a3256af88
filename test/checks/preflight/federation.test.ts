import { expect, test } from 'vitest';
import { missingConsumers } from '../../../src/checks/applications/usage-changes.js';
import { federation } from '../../../src/checks/preflight/federation.js';
import type { Baseline } from '../../../src/checks/survey/baseline.js';
import { Unavailable } from '../../../src/errors.js';
import { compareBaseline } from '../../../src/runs/steps/verify.js';
import { member, restart, survey, verdictLines } from './surveys.js';

const linkOn = (node: string, downstream = ':shop:events') => `/\0federation: events -> rabbit@${node}${downstream}`;

test.each([
  [['rabbit@mq1', 'rabbit@mq2'], 'exchanges', true],
  [['rabbit@mq1', 'rabbit@mq2'], 'all', true],
  [['rabbit@mq1', 'rabbit@mq2'], 'queues', false],
  [['prod', 'prod'], 'exchanges', false],
])('with the cluster names %j and federated %s, advises a name: %s', async (names, applyTo, advises) => {
  const answers = { policies: [{ 'apply-to': applyTo, definition: { 'federation-upstream-set': 'all' } }] };
  const members = names.map((name, index) => ({
    ...member(`rabbit@mq${index + 1}`, { answers }),
    overview: { cluster_name: name },
  }));
  expect(verdictLines(await federation(survey(members), restart()))).toEqual(
    advises ? [expect.stringMatching(/^warning: .*rabbitctl set_cluster_name rabbit@mq1\n/s)] : [],
  );
});

test('only warns if the policies cannot be listed', async () => {
  const answers = { policies: new Unavailable('no answer') };
  const members = ['rabbit@mq1', 'rabbit@mq2'].map((name) => ({
    ...member(name, { answers }),
    overview: { cluster_name: name },
  }));
  expect(verdictLines(await federation(survey(members), restart()))).toEqual(['warning: not checked: no answer']);
});

test('the queue of a link is never missing, but its end is reported', () => {
  const withQueues = (...queues: string[]): Baseline => ({
    queues,
    leaderless: [],
    messages: 0,
    leaders: {},
    connections: 0,
    members: [],
    versions: {},
  });
  const before = withQueues(linkOn('mq1'), '/\0federation: own');
  for (const after of [withQueues(linkOn('mq2')), withQueues()])
    expect(verdictLines(compareBaseline(before, after)).slice(0, -1)).toEqual([
      'blocker: queues that existed before are missing: federation: own',
      expect.stringMatching(/^warning: federation links have given up .*rabbit@mq1:shop:events$/),
    ]);
});

test('a link has come back if it consumes under another cluster name, but not if another link does', () => {
  const usage = (...queues: string[]) => ({
    consumers: Object.fromEntries(queues.map((queue) => [queue, 1])),
    connections: 0,
    defaultQueueTypes: {},
  });
  expect(missingConsumers(usage(linkOn('mq1'), linkOn('mq1', '')), usage(linkOn('mq2'), linkOn('mq2', '')))).toEqual(
    [],
  );
  expect(missingConsumers(usage(linkOn('mq1'), linkOn('east')), usage(linkOn('east')))).toHaveLength(1);
  expect(missingConsumers(usage(linkOn('mq1')), usage(linkOn('mq2', ':other:events')))).toHaveLength(1);
});
