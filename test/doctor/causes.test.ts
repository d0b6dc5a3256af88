import { expect, test } from 'vitest';
import { failure, firstFailure, warning } from '../../src/checks/doctor-item.ts';
import { disabledFlags } from '../../src/checks/facts/boot-failures.ts';
import { applicationStopped } from '../../src/diagnosis/down-texts.ts';
import { withIncident, withoutUpgrade } from '../../src/doctor/incident-branch.ts';
import { withOpenRun } from '../../src/doctor/open-run.ts';
import { judgeTimeouts } from '../../src/doctor/slow-consumers.ts';
import { commandToType, startAdvice } from '../../src/text/advice.ts';
import { fakeApi } from '../commands/fakes.ts';

const node = 'rabbit@mq2';

test.each([
  ['cookie', false, 'cookie'],
  ['rabbit@mq1', true, 'rabbit@mq1'],
  ['rabbit@mq1', false, 'application-stopped'],
])('after stop_app and a failure of %s, alone: %s, the first to fix is %s', (name, isAlone, first) => {
  const branches = [name, 'port'].map((one) => ({ title: one, items: [failure(one, 'fails')] }));
  expect(firstFailure(withIncident({ node, branches }, applicationStopped({ name: node }), isAlone))?.name).toBe(first);
});

test('the peer of a node that lacks a required feature flag is not told to finish the upgrade', () => {
  const peer = {
    node,
    branches: [{ title: 'its peers', items: [warning('version', 'differs', 'finish the upgrade')] }],
  };
  const stopped = applicationStopped({ name: 'rabbit@mq1' });
  expect(withoutUpgrade(peer, [stopped])).toEqual(peer);
  const { branches } = withoutUpgrade(peer, [{ ...stopped, cause: 'boot-failure', reason: disabledFlags }]);
  expect(branches[0]?.items[0]?.advice).toMatch(/^Upgrade no other node yet.*\n.*doctor rabbit@mq1$/);
});

test.each([
  ['rabbitctl_lock', node, [true, true]],
  ['rabbitctl_lock', 'rabbit@mq1', [true, false]],
  ['rabbitctl_via_lock', node, [true, false]],
  ['another', node, [false, false]],
])('with %s at %s, the advice to upgrade and to start yields to the run: %j', async (parameter, at, yields) => {
  const value = { run: 'r', kind: 'upgrade', members: [node], owner: { host: 'desk', pid: 1 }, node: at };
  const answers = Object.fromEntries(
    ['rabbitctl_lock', 'rabbitctl_via_lock'].map((name) => [
      `GET global-parameters/${name}`,
      name === parameter ? { value } : {},
    ]),
  );
  const items = [
    warning('version', 'differs', `Finish it: ${commandToType('rolling-upgrade', [], { to: '4.2.5' })}`),
    failure('service', 'stopped', startAdvice(node, 'Start it')),
  ];
  const [revised] = await withOpenRun([{ node, branches: [{ title: '', items }] }], fakeApi(answers), [node]);
  expect(revised?.branches[0]?.items.map(({ advice }) => advice?.endsWith('rolling-upgrade status'))).toEqual(yields);
});

test('a lock that cannot be read does not pass for none', async () => {
  const api = fakeApi({
    'GET global-parameters/rabbitctl_lock': { value: { members: [node] } },
    'GET global-parameters/rabbitctl_via_lock': {},
  });
  const items = [failure('service', 'stopped', startAdvice(node, 'Start it'))];
  const [revised] = await withOpenRun([{ node, branches: [{ title: '', items }] }], api, [node]);
  expect(revised?.branches[0]?.items[0]?.advice).toMatch(/^First check that no run is open: .*\nStart it/);
});

const timeout = { vhost: 'shop', queue: 'a.b', user: 'app', limit: 1_800_000, times: [0] };

test.each([
  [{ policy: 'dlx' }, 'update_policy -p shop --set consumer-timeout=3600000 dlx'],
  [{}, 'set_policy -p shop --apply-to queues a.b-timeout'],
  [{ policy: 'dlx', arguments: { 'x-consumer-timeout': 1_800_000 } }, 'No policy can'],
  [{ name: 'another' }, 'consumer_timeout = 3600000'],
])('a consumer timeout of a queue with %j gets: %s', async (queue, advice) => {
  const api = fakeApi({ 'GET queues/shop': [{ vhost: 'shop', name: 'a.b', ...queue }] });
  const [found] = await judgeTimeouts([timeout], api, 5000);
  expect(found?.problem).toContain('queue a.b in shop, user app, limit 1,800,000 ms, last 5 s ago');
  expect(String(found?.advice)).toContain(advice);
});

test('an old consumer timeout is not reported', async () => {
  expect(await judgeTimeouts([timeout], undefined, 4_000_000)).toEqual([]);
});
