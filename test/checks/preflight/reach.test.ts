import { expect, test } from 'vitest';
import { reach, withoutSsh } from '../../../src/checks/preflight/reach.ts';
import { CheckFailed, DataError, NotPermitted, Unavailable } from '../../../src/errors.ts';
import { member, problem, restart, survey, three, upgradeTo, verdictLines } from './surveys.ts';

const options = upgradeTo('4.0.9');
const found = async (facts: ReturnType<typeof survey>, asked = options) => verdictLines(await reach(facts, asked));

test('passes if all nodes are reachable', async () => {
  expect(await found(three())).toEqual(['ok: every node answers over HTTP and SSH, with root access']);
});

test('reports an access problem with its hint', async () => {
  const refused = new NotPermitted('sudo on mq2 does not allow sh', { hint: 'Allow it there.' });
  const one = survey([member('rabbit@mq1'), member('rabbit@mq2', problem('sudo', refused))]);
  expect(await found(one)).toEqual(['blocker rabbit@mq2: sudo on mq2 does not allow sh\nAllow it there.']);
});

test('leaves package problems to another check', async () => {
  const facts = {
    problems: [
      ...problem('candidate', new DataError('no')).problems,
      ...problem('packages', new CheckFailed('no')).problems,
    ],
  };
  expect(await found(survey([member('rabbit@mq1', facts)]))).toEqual([expect.stringMatching(/^ok/)]);
});

test.each([{ running: false }, { running: true, being_drained: true }])(
  'does not report a closed port on a node that is known to be out of service: %o',
  async (seen) => {
    const view = [{ name: 'rabbit@mq2', ...seen }];
    const silent = problem('http', new Unavailable('nothing listens on mq2:15672'));
    const facts = survey([member('rabbit@mq1', { view }), member('rabbit@mq2', { ...silent, overview: undefined })]);
    expect(await found(facts)).toEqual([expect.stringMatching(/^warning: not checked/)]);
  },
);

test('blocks on a node that is in service but does not answer rabbitctl', async () => {
  const silent = { ...problem('http', new Unavailable('nothing listens on mq2:15672')), overview: undefined };
  const facts = survey([member('rabbit@mq1'), member('rabbit@mq2', silent)]);
  expect(await found(facts)).toEqual(['blocker rabbit@mq2: nothing listens on mq2:15672']);
});

const nothing = {
  service: 'unknown',
  instance: undefined,
  startedAt: undefined,
  processes: 0,
  registered: false,
} as const;

test("another node's machine, and one machine for two nodes", async () => {
  const disk = { data: 1, free: 1, freeForPackages: 1, isHere: false, canBeKept: true };
  expect(await found(survey([member('rabbit@mq1', { disk })]))).toEqual([
    expect.stringMatching(/^blocker rabbit@mq1: mq1 has no data directory for this node\. .*ssh\.host/),
  ]);
  const probe = { ...nothing, others: ['rabbit@mq1'] };
  expect(await found(survey([member('rabbit@mq1'), member('rabbit@mq2', { probe })]))).toEqual([
    expect.stringMatching(
      /^blocker rabbit@mq2: mq2 has no broker rabbit@mq2: .*Other brokers there: rabbit@mq1\..*ssh\.host/,
    ),
  ]);
});

test.each([
  ['inactive', 'no process there belongs to this node'],
  ['failed', 'no process there belongs to this node'],
  ['activating', 'wait'],
  ['deactivating', 'wait'],
] as const)('a node that answers while its service is %s', async (service, words) => {
  const probe = { service, instance: undefined, startedAt: undefined, processes: 1, registered: true };
  const [verdict] = await found(survey([member('rabbit@mq1', { probe })]));
  expect(verdict).toContain('blocker rabbit@mq1: ');
  expect(verdict).toContain(words);
});

test.each([
  [
    'itself',
    restart(),
    /^warning rabbit@mq1: it is not managed by systemd.*; rabbit_2@mq1 on the same machine is not touched$/,
  ],
  [
    'itself',
    upgradeTo('4.0.9'),
    /^blocker rabbit@mq1: it is not managed by systemd: rabbitctl cannot replace.*--packages command/,
  ],
  ['container', restart(), /^blocker rabbit@mq1: it is the main program of a container.*--stop-command/],
  ['container', restart({ packages: 'command' }), /^ok/],
  ['itself', restart({ nodes: ['rabbit@mq2'] }), /^ok/],
] as const)('a broker that is run by %s: %j', async (runner, options, words) => {
  const probe = {
    ...nothing,
    service: 'active',
    instance: 'x',
    processes: 1,
    runner,
    others: ['rabbit_2@mq1'],
  } as const;
  expect(await found(survey([member('rabbit@mq1', { probe })]), options)).toEqual([expect.stringMatching(words)]);
});

test('does not require root if the operator’s own commands do all the work', async () => {
  const noRoot = problem('sudo', new NotPermitted('no sudo'));
  const own = upgradeTo('4.0.9', { packages: 'command' });
  expect(await found(survey([member('rabbit@mq1', noRoot)]), own)).toEqual([
    'warning rabbit@mq1: its settings and disks are not checked: no sudo',
  ]);
});

test('blocks on a user with insufficient rights', async () => {
  const user = { name: 'mon', tags: ['monitoring'] };
  expect(await found(three({}, { user }), restart())).toEqual([
    expect.stringMatching(
      /^blocker: mon may not take the lock.*\n.* needs the tag administrator\nlog in as a user with that tag.*\n.*: rabbitctl set_user_tags --username ADMINISTRATOR mon administrator$/,
    ),
  ]);
  const error = new Unavailable('cut');
  const unknown = three({}, { user: undefined, problems: [{ what: 'user', error }] });
  expect(await found(unknown)).toEqual(['blocker: cut']);
});

test('points to check-upgrade only if an upgrade reaches no machine', async () => {
  const closed = member('rabbit@mq1', problem('ssh', new Unavailable('refused')));
  expect(verdictLines(await withoutSsh(survey([closed]), upgradeTo('4.3.6-1')))).toEqual([
    expect.stringMatching(/rabbitctl check-upgrade --to 4\.3\.6$/),
  ]);
  expect(await withoutSsh(survey([closed, member('rabbit@mq2')]), options)).toEqual([]);
  const refused = member('rabbit@mq2', { ...problem('sudo', new NotPermitted('no key fits')), probe: undefined });
  expect(await withoutSsh(survey([closed, refused]), options)).toHaveLength(1);
  expect(await withoutSsh(survey([closed]), restart())).toEqual([]);
});
