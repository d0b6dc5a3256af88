import { expect, it } from 'vitest';
import { readStoppedMachine } from '../../../src/checks/survey/stopped-machine.ts';
import type { Survey } from '../../../src/checks/survey/survey.ts';
import { rollingUpgradeChecks } from '../../../src/operations/rolling-upgrade/checks.ts';
import { upgradeOptionsOf } from '../../../src/operations/rolling-upgrade/options.ts';
import { allAtOnceChecks } from '../../../src/operations/upgrade-all-at-once/checks.ts';
import { type Facts, member, survey, three, upgradeTo, verdictLines } from '../../checks/preflight/surveys.ts';

async function blockers(check: string, surveyed: Survey, to: string, allAtOnce: boolean) {
  const options = upgradeTo(to, allAtOnce ? { kind: 'upgrade-all-at-once' } : {});
  const verdicts = await (allAtOnce ? allAtOnceChecks : rollingUpgradeChecks)[check]?.(surveyed, options);
  return verdictLines(verdicts ?? [])
    .filter((line) => line.startsWith('blocker'))
    .join('\n');
}

const two = (first: Facts, second = first) => survey([member('a@mq1', first), member('b@mq1', second)]);
const beside = (other: string): Facts => ({
  probe: { service: 'active', instance: 'boot:1:1', startedAt: 1, processes: 1, registered: true, others: [other] },
});
const files = {
  'rabbitmq.conf': 'cluster_partition_handling = pause_minority',
  'advanced.config': '',
  enabled_plugins: '',
};

it.each([
  ['shared-packages', two(beside('b@mq1'), beside('a@mq1')), '4.0.9'],
  ['partition-handling', two({ files }), '4.0.9'],
  ['versions', two({ version: '4.0.4' }, {}), '4.0.9'],
  ['path', three({ version: '3.7.28' }), '3.9.29'],
])('%s blocks only a rolling upgrade, and advises --all-at-once', async (check, surveyed, to) => {
  expect(await blockers(check, surveyed, to, false)).toContain(`rolling-upgrade --to ${to} --all-at-once plan`);
  expect(await blockers(check, surveyed, to, true)).toBe('');
});

it.each([
  ['shared-packages', two(beside('stranger@mq1')), '4.0.9'],
  ['path', three({ version: '3.10.8' }), '4.0.9'],
  ['path', three(), '4.0.1'],
])('%s blocks both kinds, without that advice', async (check, surveyed, to) => {
  const rolling = await blockers(check, surveyed, to, false);
  expect(rolling).toMatch(/^blocker/);
  expect(await blockers(check, surveyed, to, true)).toBe(rolling);
});

it.each([
  ['always', true],
  ['when-synced', false],
])('a stale mirror with ha-promote-on-shutdown %s blocks: %s', async (mode, blocks) => {
  const queue = {
    name: 'orders',
    vhost: '/',
    slave_nodes: ['rabbit@mq2'],
    synchronised_slave_nodes: [],
    effective_policy_definition: { 'ha-promote-on-shutdown': mode },
  };
  const found = await blockers('mirrors', three({ version: '3.10.8' }, { queues: [queue] }), '3.10.9', true);
  expect(found.includes('sync_queue orders')).toBe(blocks);
});

it.each([{ nodes: ['mq1'] }, { canary: 1 }, { soak: 5 }, { 'all-at-once': false, 'drain-queues': true }])(
  'refuses %j',
  (flags) => {
    expect(() => upgradeOptionsOf({ to: '4.0.9', 'all-at-once': true, ...flags })).toThrow('--all-at-once');
  },
);

it.each([
  ['a RAM node with a stream', 'members {[a@mq1,b@mq1],[b@mq1]}.', false],
  ['a node without the files of Mnesia', '', true],
])('the start order knows whether %s uses Khepri', async (_, members, khepri) => {
  const stdout = `${members}\nflags [stream_queue].\nmnesia none\n`;
  const node = member('a@mq1', { tools: { rabbitctl: { code: 0, stdout } } });
  expect(await readStoppedMachine(node.member)).toMatchObject({ khepri });
});

it.each([
  [{}, true],
  [{ messages: 3 }, true],
  [{ messages: 0, type: 'quorum' }, true],
  [{ messages: 0, state: 'down' }, true],
  [{ messages: 0 }, false],
  [{ type: 'stream' }, false],
])('--drain-queues without the node tool lacks the counts of a queue with %j: %s', async (facts, lacks) => {
  const surveyed = three({
    answers: { queues: [{ name: 'orders', vhost: '/', type: 'classic', state: 'running', ...facts }] },
  });
  const verdicts = await allAtOnceChecks['drain-queues']?.(surveyed, upgradeTo('4.0.9', { drainQueues: true }));
  expect(verdictLines(verdicts ?? []).some((line) => /^blocker.*did not report.*omit --drain-queues$/.test(line))).toBe(
    lacks,
  );
});
