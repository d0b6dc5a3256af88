import { expect, test } from 'vitest';
import { withSettingsFile } from '../../../src/checks/preflight/advised-settings.ts';
import { deprecatedFeatures } from '../../../src/checks/preflight/features.ts';
import { deniedSince } from '../../../src/versions/version-requirements.ts';
import { type Facts, member, restart, survey, three, upgradeTo, verdictLines } from './surveys.ts';

const uses = (name: string) => ({ answers: { 'deprecated-features/used': [{ name }] } });
const permits = (conf: string) => ({ files: { 'rabbitmq.conf': conf, 'advanced.config': '', enabled_plugins: '' } });

const linesOf = async (facts: Facts, target = '4.3.6') =>
  verdictLines(await deprecatedFeatures(survey([member('rabbit@mq1', facts)]), upgradeTo(target)));
const logs = (lines: string) => ({ tools: { 'rabbitmq-server': { code: 0, stdout: `2030-01-10\n${lines}` } } });

test('says what the broker cannot detect, as a warning if the target denies it', async () => {
  expect(await linesOf({}, '4.2.9')).toEqual([expect.stringMatching(/^ok: .*cannot detect global_qos/)]);
  expect(await linesOf(logs(''))).toEqual([
    expect.stringMatching(/^warning: the broker cannot tell whether clients use global_qos.*can stall Celery$/),
    expect.stringMatching(/^warning: the broker cannot tell .*amqp_address_v1.*this cluster needs no setting/),
  ]);
  expect((await linesOf({}))[1]).toMatch(/^warning rabbit@mq1: its log was not searched/);
});

test('a setting that may be needed has its command, and stays out of the file of the needed ones', async () => {
  const found = await deprecatedFeatures(survey([member('rabbit@mq1', logs(''))]), upgradeTo('4.3.6'));
  expect(withSettingsFile(found)[1]?.advice).toMatch(
    /file (90-\w+\.conf):.*\n {2}deprecated_features\.permit\.amqp_address_v1 = true\n.*rolling-restart --put \1$/s,
  );
  const needed = { check: 'config', level: 'blocker', problem: 'lacks a', settings: ['a = 1'] } as const;
  const [, optional, blocker] = withSettingsFile([...found, needed]);
  expect(optional?.advice).toContain('file 90-a.conf');
  expect(blocker?.advice).toMatch(/^To set it:\n.*a = 1.*\n.*--put 90-a\.conf$/);
});

test('a recent log entry blocks, and an old one warns', async () => {
  const log = [
    'global_qos 2030-01-10',
    'queue_master_locator 2030-01-01',
    'queue_master_locator 2030-01-10',
    'amqp_address_v1 2030-01-09',
  ];
  expect(await linesOf(logs(log.join('\n')))).toEqual([
    expect.stringMatching(/^blocker: global_qos was logged by rabbit@mq1 on 2030-01-10/),
    expect.stringMatching(
      /^blocker: queue_master_locator .*rabbit@mq1 on 2030-01-10.*permit\.queue_master_locator = true/s,
    ),
    expect.stringMatching(/^warning: amqp_address_v1 was logged/),
    expect.stringContaining('whether clients use amqp_filter_set_bug,'),
  ]);
});

test.each([true, false])('reads the permission %s from advanced.config', async (permitted) => {
  const terms = `[{rabbit, [{permit_deprecated_features, #{global_qos=>false, amqp_address_v1 => ${permitted}}}]}].`;
  const [line] = await linesOf({
    ...logs('amqp_address_v1 2030-01-11'),
    files: { ...permits('').files, 'advanced.config': terms },
  });
  expect(line).toMatch(permitted ? /^warning/ : /^blocker/);
});

test.each([
  ['4.3.6-1', 'Debian OpenStack <team+openstack@tracker.debian.org>', /^warning: .*Debian's package/],
  ['4.3.0-2', 'Debian OpenStack <team+openstack@tracker.debian.org>', /^blocker/],
  ['4.3.6-1', 'RabbitMQ Team <info@rabbitmq.com>', /^blocker/],
])('transient queues with %s of %s', async (candidate, maintainer, verdict) => {
  const tools = { 'apt-cache': { code: 0, stdout: `Package: rabbitmq-server\nMaintainer: ${maintainer}\n` } };
  expect((await linesOf({ ...uses('transient_nonexcl_queues'), candidate, tools }))[0]).toMatch(verdict);
  // 3.13 does not report them.
  const answers = { queues: [{ vhost: '/', name: 'replies', durable: false }] };
  expect((await linesOf({ version: '3.13.7', answers, candidate, tools }))[0]).toMatch(verdict);
});

test('an AMQP 1.0 client of RabbitMQ 3 blocks the way to 4.3, until the old addresses are permitted', async () => {
  const facts = { ...logs(''), answers: { connections: [{ protocol: 'AMQP 1-0', user: 'app', peer_host: 'web1' }] } };
  const blockers = async (more: Facts, target?: string) =>
    (await linesOf({ ...facts, version: '3.13.7', ...more }, target)).filter((line) => line.startsWith('blocker'));
  expect(await blockers({})).toEqual([expect.stringMatching(/amqp_address_v1 is in use.*app from web1/s)]);
  expect(await blockers(permits('deprecated_features.permit.amqp_address_v1 = true'))).toEqual([]);
  expect(await blockers({}, '4.2.9')).toEqual([]);
  expect(await blockers({ version: '4.2.5' })).toEqual([]);
});

test.each(Object.entries(deniedSince))('%s: denied from its version on, deprecated before', async (name, { since }) => {
  const judge = async (target: string) =>
    verdictLines(await deprecatedFeatures(three(uses(name)), upgradeTo(target)))[0];
  expect(await judge(since)).toMatch(/^blocker: .*\[deprecated-features\]$/s);
  expect((await judge(since))?.includes('rabbitctl migrate-queues plan')).toBe(name === 'classic_queue_mirroring');
  expect(await judge('3.13.7')).toBe(`warning: ${name} is in use but deprecated: a later version will remove it`);
});

test('only warns if every node permits the feature, unless it was removed', async () => {
  const queue = {
    ...uses('transient_nonexcl_queues'),
    ...permits('deprecated_features.permit.transient_nonexcl_queues = true'),
  };
  const judge = async (facts: ReturnType<typeof survey>) =>
    verdictLines(await deprecatedFeatures(facts, upgradeTo('4.3.5')))[0];
  expect(await judge(three(queue))).toMatch(/^warning/);
  expect(await judge(survey([member('rabbit@mq1', queue), member('rabbit@mq2')]))).toMatch(/^blocker/);
  const ram = { ...uses('ram_node_type'), ...permits('deprecated_features.permit.ram_node_type = true') };
  expect(await judge(three(ram))).toMatch(/^blocker/);
});

test('warns about an unknown feature, and skips versions that cannot report features', async () => {
  expect(verdictLines(await deprecatedFeatures(three(uses('new_one')), upgradeTo('4.3.5')))[0]).toMatch(
    /^warning: new_one/,
  );
  const old = three({ answers: { 'deprecated-features/used': undefined } });
  expect(await deprecatedFeatures(old, upgradeTo('3.13.7'))).toEqual([]);
  expect(await deprecatedFeatures(three(uses('global_qos')), restart())).toEqual([]);
});

test('the upgrade that converts mirrored queues keeps the options of the run', async () => {
  const cluster = three({ ...uses('classic_queue_mirroring'), version: '3.13.7' });
  const options = upgradeTo('4.2.5', { erlang: '27', nodes: ['rabbit@mq1'] });
  const [line] = verdictLines(await deprecatedFeatures(cluster, options));
  expect(line).toMatch(
    /do this: rabbitctl rolling-upgrade --to 4\.2\.5 --erlang 27 --via auto .*--migrate-queues.* plan/,
  );
  expect(line).not.toContain('--nodes');
});
