import { expect, it } from 'vitest';
import { messageOf } from '../../src/checks/finding.ts';
import { pluginFindings } from '../../src/checks/upgrade/config.ts';
import { pluginsOf } from '../../src/versions/config-rules.ts';

it.each([
  ['[rabbitmq_management,rabbitmq_mqtt].\n', ['rabbitmq_management', 'rabbitmq_mqtt']],
  ['[rabbitmq_management,\n rabbitmq_mqtt]. % more\n', ['rabbitmq_management', 'rabbitmq_mqtt']],
  ["%% by hand: old_one\n['my-plugin'].", ['my-plugin']],
  ['[].', []],
  ['', []],
])('reads enabled_plugins %j', (text, names) => {
  expect(pluginsOf(text)).toEqual(names);
});

it.each([
  [
    'rabbitmq_amqp1_0',
    '3.13.7',
    '4.0.5',
    ['warning', /has no effect any more.*restart every node once before you upgrade to 4\.3/],
  ],
  ['rabbitmq_amqp1_0', '4.2.10', '4.3.5', ['warning', /every node must have been restarted/]],
  ['rabbitmq_delayed_message_exchange', '4.2.10', '4.3.5', ['blocker', /Mnesia.*server#11304/]],
  ['rabbitmq_delayed_message_exchange', '3.13.7', '4.0.5', ['warning', /without a build for 4\.0/]],
  ['rabbitmq_auth_backend_oauth2', '3.13.7', '4.2.5', ['warning', /Entra and Auth0/]],
  ['rabbitmq_prometheus', '4.1.3', '4.2.5', ['warning', /Raft metrics/]],
  ['rabbitmq_mqtt', '4.3.5', '4.3.6', ['warning', /retains at most/]],
  ['my_plugin', '4.0.5', '4.1.0', ['warning', /without a build for 4\.1/]],
  ['my_plugin', '4.2.10', '4.3.5', ['warning', /without a build for 4\.3.*Mnesia/]],
] as const)('%s, %s → %s: %j', (plugin, from, to, [level, message]) => {
  const found = pluginFindings(['rabbitmq_management', plugin], from, to);
  expect(found.map((one) => [one.level, one.rule, messageOf(one)])).toEqual([
    [level, plugin === 'rabbitmq_amqp1_0' ? 'amqp10-plugin' : undefined, expect.stringMatching(message)],
  ]);
});

it.each([
  ['rabbitmq_management', '3.8.9', '3.9.0'],
  ['rabbitmq_stream', '3.13.7', '4.0.1'],
  ['rabbitmq_amqp1_0', '4.0.5', '4.1.0'],
  ['rabbitmq_delayed_message_exchange', '4.0.5', '4.0.9'],
  ['my_plugin', '4.0.5', '4.0.9'],
])('%s, %s → %s: nothing', (plugin, from, to) => {
  expect(pluginFindings([plugin], from, to)).toEqual([]);
});
