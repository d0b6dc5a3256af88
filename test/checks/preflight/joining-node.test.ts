import { expect, test } from 'vitest';
import { joiningNodeChecks } from '../../../src/checks/preflight/joining-node.ts';
import { toStored } from '../../../src/checks/preflight/verdict.ts';
import type { JoiningNode, MachineView } from '../../../src/checks/survey/joining-and-leaving.ts';
import type { Survey } from '../../../src/checks/survey/survey.ts';
import type { Member } from '../../../src/cluster/stored-runs/member.ts';
import type { RunOptions } from '../../../src/cluster/stored-runs/run-options.ts';
import { Unavailable } from '../../../src/errors.ts';
import type { BrokerProbe } from '../../../src/machines/broker/broker-service.ts';
import { restart } from './surveys.ts';

const member = (name: string) => ({ name, node: { host: { name: name.split('@')[1] } } }) as Member;
const probe: BrokerProbe = { service: 'active', instance: 'i', startedAt: 1, processes: 1, registered: true };
const machine = (name: string, more: Partial<MachineView> = {}): MachineView => ({
  ...{ member: member(name), cookie: 'c1', plugins: ['rabbitmq_management'], port: 25672, unknown: [], closed: [] },
  ...more,
});
const newcomer = (more: Partial<JoiningNode> = {}): JoiningNode => ({
  ...{ member: member('rabbit@mq4'), runs: true, problem: undefined, data: { queues: [], users: [], vhosts: [] } },
  view: { members: ['rabbit@mq4'], running: { 'rabbit@mq4': '4.0.5' }, partitioned: [] },
  probe,
  machine: machine('rabbit@mq4'),
  memberMachines: [machine('rabbit@mq1'), machine('rabbit@mq2')],
  otherJoiningMachines: [],
  ...more,
});
const survey = { members: [{ overview: { rabbitmq_version: '4.0.5' } }] } as unknown as Survey;

const check = async (name: string, joiningNode: JoiningNode, options: RunOptions = restart()) =>
  (await joiningNodeChecks([joiningNode])[name]?.(survey, options))?.map(toStored) ?? [];
const levels = async (...args: Parameters<typeof check>) => (await check(...args)).map(({ level }) => level);

test('an empty standalone node may join', async () => {
  for (const name of Object.keys(joiningNodeChecks([]))) expect(await levels(name, newcomer()), name).toEqual(['ok']);
});

test('reports only one blocker for a node that cannot be checked', async () => {
  const problem = new Unavailable('mq4 is not reached');
  const unseen = {
    probe: undefined,
    view: undefined,
    data: undefined,
    machine: undefined,
    memberMachines: [],
    runs: undefined,
    problem,
  };
  expect(await check('newcomer', newcomer(unseen))).toMatchObject([
    { level: 'blocker', message: 'mq4 is not reached' },
  ]);
  for (const name of ['newcomer-data', 'newcomer-version', 'cookie', 'network', 'plugins']) {
    expect(await levels(name, newcomer(unseen)), name).toEqual(['warning']);
  }
});

test('refuses a member of another cluster', async () => {
  const view = { members: ['rabbit@mq4', 'rabbit@other'], running: {}, partitioned: [] };
  const [found] = await check('newcomer', newcomer({ view }));
  expect(found).toMatchObject({ level: 'blocker', message: expect.stringContaining('rabbit@other') });
  expect(found).not.toHaveProperty('override');
});

test('offers no removal and no override if the cluster may have lost the data that the node has', async () => {
  const view = { members: ['rabbit@mq1', 'rabbit@mq4'], running: {}, partitioned: [] };
  const joining = newcomer({ view, data: { queues: [{ name: 'orders', vhost: '/' }], users: [], vhosts: [] } });
  const found = [...(await check('newcomer', joining)), ...(await check('newcomer-data', joining))];
  expect(found.map(({ level }) => level)).toEqual(['blocker', 'blocker']);
  expect(JSON.stringify(found)).not.toMatch(/remove-node|data-loss/);
});

test('does not copy a cookie file that a setting replaces', async () => {
  const own = machine('rabbit@mq4', { cookie: 'c2', cookieSetting: 'RABBITMQ_ERLANG_COOKIE' });
  expect(await levels('cookie', newcomer({ machine: own }), { ...restart(), syncCookie: true })).toEqual(['blocker']);
});

test('blocks on queues', async () => {
  const data = { queues: [{ name: 'orders', vhost: '/shop' }], users: [], vhosts: [] };
  expect(await check('newcomer-data', newcomer({ data }))).toMatchObject([
    { level: 'blocker', override: 'data-loss', message: expect.stringContaining('orders in /shop') },
  ]);
});

test.each([
  ['4.0.5', 'ok', undefined],
  ['4.0.9', 'warning', undefined],
  ['3.13.7', 'blocker', 'version-skew'],
])('it runs %s: %s', async (version, level, override) => {
  const view = { members: ['rabbit@mq4'], running: { 'rabbit@mq4': version }, partitioned: [] };
  const [found] = await check('newcomer-version', newcomer({ view }));
  expect([found?.level, found?.override]).toEqual([level, override]);
});

test('blocks on a different cookie, unless the cluster cookie will be copied', async () => {
  const other = newcomer({ machine: machine('rabbit@mq4', { cookie: 'c2' }) });
  expect(await levels('cookie', other)).toEqual(['blocker']);
  expect(await levels('cookie', other, restart({ syncCookie: true }))).toEqual(['warning']);
});

test('a cookie that other brokers of its machine use is not replaced', async () => {
  const different = machine('rabbit@mq4', { cookie: 'c2' });
  const shared = { probe: { ...probe, others: ['rabbit_2@mq4', '4711'] } };
  for (const syncCookie of [true, false]) {
    const [found] = await check('cookie', newcomer({ ...shared, machine: different }), restart({ syncCookie }));
    expect(found).toMatchObject({ level: 'blocker', node: 'rabbit@mq4' });
    expect(found?.message).toContain('rabbit_2@mq4, 4711 on the same machine');
    expect(found?.message.split('\n').slice(2)).toEqual(['  rabbitctl stop-node rabbit_2@mq4']);
  }
  expect(await levels('cookie', newcomer(shared), restart({ syncCookie: true }))).toEqual(['ok']);
});

test.each([
  ['its broker is stopped', { service: 'inactive', processes: 0 }, 'rabbitctl start-node rabbit@mq4'],
  ['its broker is stopped', { service: 'failed', processes: 0 }, 'rabbitctl start-node rabbit@mq4'],
  ['application is stopped', { service: 'active' }, 'rabbitctl -n rabbit@mq4 start_app'],
  ['its broker is starting', { service: 'activating' }, 'wait until it has finished'],
  ['mq4 has no broker rabbit@mq4', { service: 'unknown', processes: 0 }, 'rabbitctl settings'],
] as const)('%s (%o): %s', async (words, more, advice) => {
  const found = await check('newcomer', newcomer({ runs: false, probe: { ...probe, ...more } }));
  expect(found).toMatchObject([{ level: 'blocker', node: 'rabbit@mq4', message: expect.stringContaining(words) }]);
  expect(found[0]?.message).toMatch(new RegExp(`${advice}\\s*$`));
});

test('reports closed ports only while the broker runs', async () => {
  const peers = [machine('rabbit@mq1', { closed: ['mq4:25672'] }), machine('rabbit@mq2', { unknown: ['mq4'] })];
  const nodes = async (more: Partial<JoiningNode>) =>
    (await check('network', newcomer({ memberMachines: peers, ...more }))).map(({ node }) => node);
  const stopped = { runs: false, probe: { ...probe, service: 'inactive', processes: 0 } } as const;
  expect(await nodes(stopped)).toEqual(['rabbit@mq2']);
  expect(await nodes({ runs: false })).toEqual(['rabbit@mq1', 'rabbit@mq2']);
  // The only verdict says that they were not checked, and names no node.
  expect(await nodes({ ...stopped, memberMachines: peers.slice(0, 1) })).toEqual([undefined]);
});

test('picks no cluster cookie if the members disagree', async () => {
  const peers = [machine('rabbit@mq1'), machine('rabbit@mq2', { cookie: 'c2' })];
  const [found] = await check('cookie', newcomer({ memberMachines: peers }), restart({ syncCookie: true }));
  expect(found).toMatchObject({ level: 'blocker', message: expect.stringContaining('rabbit@mq2') });
});

test('names each machine and the address that it cannot reach', async () => {
  const peers = [machine('rabbit@mq1', { closed: ['mq4:4369'] }), machine('rabbit@mq2', { unknown: ['mq4'] })];
  expect(await check('network', newcomer({ memberMachines: peers }))).toMatchObject([
    { level: 'blocker', node: 'rabbit@mq1', message: expect.stringContaining('mq4:4369') },
    { level: 'blocker', node: 'rabbit@mq2', message: expect.stringContaining('cannot resolve mq4') },
  ]);
});

test('reports missing plugins that all members have', async () => {
  const plugins = ['rabbitmq_management', 'rabbitmq_mqtt'];
  const peers = [machine('rabbit@mq1', { plugins }), machine('rabbit@mq2', { plugins })];
  const [found] = await check('plugins', newcomer({ memberMachines: peers }));
  expect(found).toMatchObject({ level: 'warning', message: expect.stringContaining('enable rabbitmq_mqtt') });
});
