import { expect, test } from 'vitest';
import { config, nodeCleanup, ramNodes } from '../../../src/checks/preflight/settings.ts';
import { NotPermitted } from '../../../src/errors.ts';
import { member, problem, restart, survey, three, upgradeTo, verdictLines } from './surveys.ts';

const files = (conf: string, terms = '', plugins = '[rabbitmq_management].') => ({
  files: { 'rabbitmq.conf': conf, 'advanced.config': terms, enabled_plugins: plugins },
});
const unread = { ...problem('sudo', new NotPermitted('no')), files: undefined };

test('reports a setting that stops the target version, with its node but without its value', async () => {
  const conf = 'cluster_formation.randomized_startup_delay_range.min = 7';
  const one = survey([
    member('rabbit@mq1', { version: '3.13.7' }),
    member('rabbit@mq2', { version: '3.13.7', ...files(conf) }),
  ]);
  const found = verdictLines(await config(one, upgradeTo('4.0.9'))).filter((line) => line.startsWith('blocker'));
  expect(found).toEqual([expect.stringMatching(/^blocker rabbit@mq2: cluster_formation\..*\[config-blockers\]$/)]);
  expect(found[0]).not.toContain('7');
});

test('reports a plugin that the target does not ship', async () => {
  const plugins = three({ version: '4.2.9', ...files('', '', '[rabbitmq_delayed_message_exchange].') });
  expect(verdictLines(await config(plugins, upgradeTo('4.3.5')))[0]).toMatch(
    /^blocker rabbit@mq1: plugin rabbitmq_delayed/,
  );
});

test('passes clean settings, skips a restart, and does not pass unread settings', async () => {
  expect(verdictLines(await config(three(), upgradeTo('4.0.9')))[0]).toMatch(/^ok/);
  expect(await config(three(files('frame_max = 1')), restart())).toEqual([]);
  expect(await config(survey([member('rabbit@mq1'), member('rabbit@mq2', unread)]), upgradeTo('4.0.9'))).toMatchObject([
    { level: 'warning', unchecked: true },
  ]);
});

test.each([
  ['cluster_formation.node_cleanup.only_log_warning = false', '', true],
  ['cluster_formation.node_cleanup.only_log_warning = true', '', false],
  ['# cluster_formation.node_cleanup.only_log_warning = false', '', false],
  ['', '[{rabbit, [{cluster_formation, [{node_cleanup, [{cleanup_only_log_warning, false}]}]}]}].', true],
  ['', '', false],
])('node cleanup: %j %j', async (conf, terms, removes) => {
  const [verdict] = verdictLines(await nodeCleanup(three(files(conf, terms)), restart()));
  expect(verdict).toMatch(removes ? /^blocker rabbit@mq1: .*\[node-cleanup\]$/ : /^ok/);
});

test('a RAM node blocks only 4.3', async () => {
  const view = [
    { name: 'rabbit@mq1', type: 'disc' },
    { name: 'rabbit@mq2', type: 'ram' },
  ];
  const judge = async (target: string) =>
    verdictLines(await ramNodes(three({ version: '4.2.9', view }), upgradeTo(target)))[0];
  expect(await judge('4.3.5')).toMatch(
    /^blocker rabbit@mq2: .*remove-node rabbit@mq2\n.*start-node rabbit@mq2\n.*mq1 add-node --with-replicas rabbit@mq2\n.*node_type.* \[ram-nodes\]$/s,
  );
  expect(await judge('4.2.10')).toMatch(/^warning rabbit@mq2/);
  expect(verdictLines(await ramNodes(three(), restart()))).toEqual(['ok: no RAM nodes']);
});

test('the override covers certificate files that cannot be inspected', async () => {
  const tools = { '/tls/ca.pem': { code: 1, stderr: 'user rabbitmq does not exist' } };
  const node = member('rabbit@mq1', { version: '4.2.9', tools, ...files('ssl_options.cacertfile = /tls/ca.pem') });
  expect(verdictLines(await config(survey([node]), upgradeTo('4.3.6', { packages: 'command' })))).toEqual([
    expect.stringMatching(/^blocker rabbit@mq1: could not be checked.*does not exist \[config-blockers\]$/s),
  ]);
});
