import { expect, test } from 'vitest';
import { redundancy } from '../../../src/checks/preflight/cluster-health.ts';
import { toStored } from '../../../src/checks/preflight/verdict.ts';
import {
  computeFaultTolerance,
  type MembershipChange,
  type QueueCopies,
} from '../../../src/checks/survey/queue-copies.ts';
import type { Survey } from '../../../src/checks/survey/survey.ts';
import { afterwardsText } from '../../../src/runs/progress/membership-text.ts';
import { restart } from '../preflight/surveys.ts';

const three = ['a', 'b', 'c'];
const queue = (type: string, members: string, online = members): QueueCopies => ({
  ...{ name: `${type}-${members}`, vhost: '/', type, messages: 0 },
  ...{ members: [...members], online: [...online] },
});
const removesC: MembershipChange = { before: three, after: ['a', 'b'] };
const cReplacedByD: MembershipChange = {
  ...{ before: three, after: ['a', 'b', 'd'] },
  addedReplicas: ({ members }) => (members.includes('c') ? ['d'] : []),
};

test.each<[string, QueueCopies[], MembershipChange, boolean, number, string[]]>([
  ['no replicated queue', [queue('classic', 'a')], removesC, false, 1, []],
  ['no replicated queue, and Khepri', [queue('classic', 'a')], removesC, true, 0, []],
  ['three replicas, one of which goes', [queue('quorum', 'abc')], removesC, false, 0, ['quorum-abc']],
  ['three replicas, one of which another node gets', [queue('quorum', 'abc')], cReplacedByD, true, 1, []],
  ['one replica is down', [queue('stream', 'abc', 'ac')], cReplacedByD, true, 0, ['stream-abc']],
  ['what is lost with the node needs nothing', [queue('quorum', 'c')], removesC, false, 1, []],
  ['a mirrored queue', [queue('classic', 'abc')], removesC, false, 1, []],
  ['two replicas', [queue('quorum', 'ab')], { before: three, after: [...three, 'd'] }, false, 0, ['quorum-ab']],
])('fault tolerance: %s', (_, queues, change, majority, mayFail, names) => {
  expect(computeFaultTolerance(queues, { ...change, needsMajority: majority })).toMatchObject({
    ...{ membersBefore: three, membersAfter: change.after, mayFail },
    noMajorityToSpare: { count: names.length, names },
  });
});

test('describes how many nodes may fail or why none may, with queue names and a count', () => {
  const text = (queues: QueueCopies[] | undefined, change: MembershipChange, needsMajority = false) =>
    afterwardsText(computeFaultTolerance(queues, { ...change, needsMajority }), 'then');
  expect(text([], removesC)).toBe(
    'Members: 3 → 2 (a, b). Then 1 node may fail, and the cluster and every replicated queue stay available.',
  );
  const many = Array.from({ length: 7 }, (_, at) => ({ ...queue('quorum', 'ab'), name: `q${at}` }));
  expect(text(many, removesC, true)).toBe(
    'Members: 3 → 2 (a, b). Then no node may fail. The cluster needs all 2 nodes. 7 quorum queues and streams have no replica to spare: q0, q1, q2, q3, q4 and 2 more.',
  );
  expect(text(undefined, removesC)).toContain(
    'It is not known how many nodes may fail then: the queues could not be listed',
  );
});

test('the check suggests how to get a spare replica', async () => {
  const survey = (members: readonly string[]) =>
    ({ queues: [{ name: 'log', vhost: 'shop', type: 'stream', members, online: members }] }) as unknown as Survey;
  const change = { before: [...three, 'd'], after: three };
  const found = async (...members: readonly string[]) =>
    (await redundancy('d', change)(survey(members), restart())).map(toStored)[0];
  expect(await found('a', 'b', 'c', 'd')).toMatchObject({ level: 'ok' });
  const { level, message = '' } = (await found('a', 'd')) ?? {};
  expect(level).toBe('warning');
  expect(message.split('\n').slice(2)).toEqual([
    '  rabbitctl add_replica -p shop log b',
    '  rabbitctl add_replica -p shop log c',
  ]);
});
