import { expect, it } from 'vitest';
import { messageOf } from '../../../src/checks/finding.ts';
import { toStored } from '../../../src/checks/preflight/verdict.ts';
import type { SettingsOnNode } from '../../../src/checks/survey/next-boot.ts';
import { restartOptionsOf } from '../../../src/operations/rolling-restart/options.ts';
import { compareSettings } from '../../../src/operations/rolling-restart/settings-plan.ts';

const nodeWith = (files: Readonly<Record<string, string>>, more: Partial<SettingsOnNode> = {}): SettingsOnNode => ({
  ...{ main: '/e/rabbitmq', more: '/e/conf.d/*.conf', advanced: '/e/advanced.config', links: [] },
  files: new Map(Object.entries(files).map(([name, content]) => [`/e/${name}`, content])),
  ...more,
});

const messagesOf = (...input: Parameters<typeof compareSettings>) => compareSettings(...input).findings.map(messageOf);

it('lists added, changed and removed settings, and those of earlier files that the new one overrides', () => {
  const node = nodeWith({ 'rabbitmq.conf': 'heartbeat = 5', 'conf.d/20-a.conf': 'heartbeat = 60\nframe_max = 8192' });
  expect(compareSettings(node, '20-a.conf', 'heartbeat = 45\ndisk_free_limit.absolute = 2GB').lines).toEqual([
    '/e/conf.d/20-a.conf is replaced',
    '~ heartbeat = 60 → 45',
    '+ disk_free_limit.absolute = 2GB',
    '- frame_max = 8192',
    'it overrides heartbeat in /e/rabbitmq.conf',
  ]);
});

it('orders conf.d as text, and ignores an equal value', () => {
  const node = nodeWith({ 'conf.d/20-b.conf': 'heartbeat = 9\nframe_max = 1' });
  expect(messagesOf(node, '100-a.conf', 'heartbeat = 45\nframe_max = 1')).toEqual([
    'heartbeat in the new file has no effect: /e/conf.d/20-b.conf sets it too, and is read later',
  ]);
  expect(messagesOf(node, '30-a.conf', 'heartbeat = 45')).toEqual([]);
});

it.each([
  ['ssl_options.verify = verify_peer', '{rabbit, [{ssl_options, [{depth, 2}]}]}', 'rabbit.ssl_options'],
  ['listeners.tcp.default = 5673', '{rabbit, [{tcp_listeners, [5672]}]}', 'rabbit.tcp_listeners'],
  ['management.tcp.port = 1', '{rabbitmq_management, [{tcp_config, []}]}', 'rabbitmq_management.tcp_config'],
  ['raft.wal_max_size_bytes = 1', '{ra, [{wal_max_size_bytes, 2}]}', 'ra.wal_max_size_bytes'],
])('knows that Erlang terms replace the whole key of %s', (line, term, key) => {
  for (const file of ['advanced.config', 'rabbitmq.config']) {
    expect(messagesOf(nodeWith({ [file]: `[${term}].` }), 'a.conf', `${line}\nheartbeat = 1`)).toEqual([
      `${line.split(' ')[0]} in the new file has no effect: /e/${file} replaces all of ${key}`,
    ]);
  }
});

it.each([
  ['rabbitmq.conf', nodeWith({ 'rabbitmq.conf': '', 'rabbitmq.config': '[].' }), 'has the old format'],
  ['advanced.config', nodeWith({ 'rabbitmq.config': '[].' }), 'has the old format'],
  ['a.conf', nodeWith({}, { links: ['/e/conf.d/a.conf'] }), 'is a symlink'],
  ['a.conf', nodeWith({}, { more: '/e/conf.d/prod-*.conf' }), 'may not read a.conf'],
  ['a.conf', nodeWith({}, { main: '$BASE/rabbitmq' }), 'cannot resolve'],
  ['a.conf', nodeWith({ 'elsewhere/main.conf': '' }), 'neither its unit nor rabbitmq-env.conf names'],
])('blocks %s where it would have no effect (%#)', (name, node, reason) => {
  const { file, findings } = compareSettings(node, name, 'heartbeat = 1');
  const stored = findings.map((finding) => toStored({ check: 'settings', ...finding }));
  expect([file, stored]).toEqual([
    undefined,
    [{ check: 'settings', level: 'blocker', message: expect.stringContaining(reason) }],
  ]);
});

it.each([
  ['a.conf', 'default_pass = hunter'],
  ['a.conf', 'default_pas = hunter'],
  ['a.conf', 'default_pass hunter=x'],
  ['a.conf', 'ssl_options.password = /hunter'],
  ['a.conf', 'auth_http.user_path = https://u:hunter@auth/user'],
  ['a.conf', 'some_plugin.word = hunter-42'],
  ['advanced.config', '[{rabbit, [{default_pass, <<"hunter">>}]}].'],
  ['advanced.config', '[{ldap, [{other, {"cn=admin", "hunter"}}]}].'],
  ['advanced.config', '[{rabbitmq_shovel, [{shovels, [{one, [{uris, ["amqp://u:hunter@h"]}]}]}]}].'],
])('shows no secret of %s: %s', (name, content) => {
  const path = name === 'a.conf' ? 'conf.d/a.conf' : name;
  const plans = [
    compareSettings(nodeWith({}), name, content),
    compareSettings(nodeWith({ [path]: content }), name, ''),
  ];
  expect(JSON.stringify(plans)).not.toContain('hunter');
});

const optionsOf = (flags: object) => restartOptionsOf({ 'skip-trial': false, ...flags });

it('a restart has a trial with --trial, and with --put unless --skip-trial is given', () => {
  const lines = [{}, { trial: true }, { put: 'a.conf' }, { put: 'a.conf', 'skip-trial': true }];
  expect(lines.map((flags) => optionsOf(flags).trial)).toEqual([undefined, true, true, undefined]);
});

it.each([
  [{ put: 'enabled_plugins' }, 'takes rabbitmq.conf, advanced.config or NAME.conf'],
  [{ put: '' }, 'takes rabbitmq.conf, advanced.config or NAME.conf'],
  [{ put: 'dir/rabbitmq-env.conf' }, 'does not take rabbitmq-env.conf'],
  [{ reboot: true, 'stop-command': ['a'], 'start-command': ['b'], 'version-command': ['c'] }, 'custom stop and start'],
])('refuses %o', (flags, reason) => {
  expect(() => optionsOf(flags)).toThrow(reason);
});
