import { expect, it } from 'vitest';
import { toStored } from '../../../src/checks/preflight/verdict.ts';
import type { StartingNode } from '../../../src/checks/survey/start-order.ts';
import type { Member } from '../../../src/cluster/stored-runs/member.ts';
import { cookieVerdicts, planCookies } from '../../../src/operations/restore/cookies.ts';
import { findUse } from '../../../src/operations/restore/unused-broker.ts';
import { cookieWarnings } from '../../../src/operations/start-cluster/cookies.ts';

const printing = (name: string, stdout = '', code = 0) =>
  ({ name, node: { host: { run: async () => ({ code, stdout, stderr: '' }) } } }) as unknown as Member;

// One letter for each machine's cookie: `-` is none, and a capital has another broker beside it.
it.each([
  ['aaa', '0', '', ''],
  ['-', undefined, '', ''],
  ['abc', undefined, '012', ''],
  ['--a', undefined, '012', ''],
  ['-abb', '2', '01', ''],
  ['aaB', '2', '01', ''],
  ['AaB', '0', '2', '2'],
])('with the cookies %s, the source is %s, the receivers are %j, and %j is refused', (letters, ...expected) => {
  const plan = planCookies(
    [...letters].map((letter, index) => ({
      member: printing(String(index)),
      cookie: letter === '-' ? undefined : letter.toLowerCase(),
      neighbours: /[A-Z]/.test(letter) ? ['other@mq'] : [],
    })),
  );
  const receivers = plan.receivers.map(({ member }) => member.name);
  const refused = cookieVerdicts(plan).map(({ node }) => node);
  expect([plan.source?.member.name, receivers.join(''), refused.join('')]).toEqual(expected);
});

it.each([
  ['{true,0,0,[]}\n', 0, undefined],
  ["{true,0,0,\n  ['rabbit@mq-2']}\n", 0, undefined],
  ['{true,10,0,[]}', 0, 'has queues'],
  ['{true,0,1,[]}', 0, 'has clients'],
  ["{true,0,0,['rabbit@mq-2',rabbit@mq9]}", 0, 'is clustered with rabbit@mq9'],
  ['{false,0,0,[]}', 0, 'does not report whether it is in use'],
  ['{true,0,0,[]}', 70, 'does not report whether it is in use'],
  ['', 0, 'does not report whether it is in use'],
])('a broker that prints %j and exits with %i: %s', async (stdout, code, use) => {
  expect(await findUse(printing('rabbit@mq1', stdout, code), 'rabbit@mq1', ['rabbit@mq1', 'rabbit@mq-2'])).toBe(use);
});

it('start-cluster names the nodes whose cookies differ', async () => {
  const warningsFor = (...hashes: readonly string[]) =>
    cookieWarnings(
      hashes.map((hash, at) => ({ name: `mq${at}`, member: printing('', `cookie ${hash}`) }) as StartingNode),
    );
  expect(await warningsFor('a', 'a', '')).toEqual([]);
  expect((await warningsFor('a', 'b', 'a')).map(toStored)).toMatchObject([
    { message: expect.stringContaining('one is on mq0 and mq2, another on mq1.') },
  ]);
});

it.each([
  [{ khepri: true, members: [] }, 1],
  [{ khepri: true, members: ['mq0', 'mq1'] }, 1],
  [{ khepri: false, members: ['mq0'] }, 1],
  [{ khepri: false, members: ['mq0', 'mq1'] }, 0],
  [{ khepri: true, members: [], record: { done: true, order: ['mq0', 'mq1'] } }, 0],
])('start-cluster with equal cookies and a survivor with %j blocks %i given-up nodes', async (machine, count) => {
  const member = printing('', 'cookie a');
  const nodes = [
    { name: 'mq0', member, machine: { ...machine, givenUp: ['mq1'] } },
    { name: 'mq1', member },
  ];
  const verdicts = await cookieWarnings(nodes as unknown as StartingNode[]);
  expect(verdicts).toMatchObject(Array(count).fill({ level: 'blocker', node: 'mq1' }));
});
