import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { bootDefinitions } from '../../../src/checks/preflight/boot-definitions.ts';
import { bootSettingsOf } from '../../../src/checks/survey/boot-definitions.ts';
import { correctDefinitions } from '../../../src/definitions/boot/correct.ts';
import { readFilesScript } from '../../../src/definitions/boot/read-files.ts';
import { settingsOf } from '../../../src/versions/config-settings.ts';
import { member, restart, survey, upgradeTo, verdictLines } from './surveys.ts';

const filesOf = (conf: string, terms = '') => ({
  'rabbitmq.conf': conf,
  'advanced.config': terms,
  enabled_plugins: '',
});
const ha = {
  vhost: 'shop',
  name: 'ha',
  pattern: '.*',
  priority: 0,
  'apply-to': 'queues',
  definition: { 'ha-mode': 'all', 'max-length': 5 },
};
const orders = { vhost: 'shop', name: 'orders', durable: true, arguments: { 'x-queue-mode': 'lazy' } };
const file = {
  users: [{ name: 'app', password: 'hunter2', tags: '' }],
  vhosts: [{ name: 'shop' }],
  policies: [ha],
  queues: [orders],
};

function clusterWith(content: object | string, version: string, type = 'quorum', conf = 'load_definitions = /d.json') {
  const stdout = `/d.json\0${typeof content === 'string' ? content : JSON.stringify(content)}\0`;
  const answers = { vhosts: [{ name: 'shop', default_queue_type: type }] };
  const node = member('rabbit@mq1', {
    version,
    answers,
    files: filesOf(conf),
    tools: { '/d.json': { code: 0, stdout } },
  });
  return survey([node], { queues: [{ ...orders, type }] });
}

test.each([
  ['load_definitions = /a b', '', ['/a b']],
  ['management.load_definitions = /a\nload_definitions = /b', '', ['/a', '/b']],
  ['definitions.import_backend = local_filesystem\ndefinitions.local.path = /a', '', ['/a']],
  ['load_definitions = /a', '[{rabbit, [{load_definitions, <<"/b">>}]}].', ['/b']],
  ['', '[{rabbitmq_management, [{load_definitions, none}]}].', []],
])('finds the paths in %j and %j', (conf, terms, paths) => {
  expect(bootSettingsOf(settingsOf(filesOf(conf, terms))).paths).toEqual(paths);
});

test.each([
  ['3.13.7', {}, 'quorum', 'blocker'],
  ['3.13.7', {}, 'classic', 'ok'],
  ['3.13.7', { metadata: { default_queue_type: 'quorum' } }, 'classic', 'blocker'],
  ['4.0.5', {}, 'quorum', 'ok'],
  ['4.0.5', { metadata: { default_queue_type: 'classic' } }, 'quorum', 'blocker'],
  ['4.2.5', { default_queue_type: 'quorum' }, 'quorum', 'blocker'],
  ['4.2.5', { metadata: { default_queue_type: 'quorum' } }, 'quorum', 'ok'],
])('a restart of %s with the entry %j for a virtual host of type %s: %s', async (version, entry, type, level) => {
  const cluster = clusterWith({ vhosts: [{ name: 'shop', ...entry }] }, version, type);
  expect(await bootDefinitions(cluster, restart())).toMatchObject([{ level }]);
});

test('an upgrade names the file and the policy, and passes with the corrected copy', async () => {
  const queueTypes = new Map([['shop', 'quorum']]);
  const judge = async (content: object) =>
    verdictLines(
      await bootDefinitions(clusterWith(content, '3.13.7', 'classic'), upgradeTo('4.3.6'), queueTypes),
    ).join();
  expect(await judge(file)).toMatch(
    /^blocker.*policy ha in shop.*--boot-file \/d.json --target-version 4.3.6 --default-queue-type '?shop=quorum/s,
  );
  const corrected = correctDefinitions(file, file, '3.13.7', { targetVersion: '4.3.6', queueTypes });
  const definition = { 'max-length': 5 };
  expect(corrected).toEqual({
    users: file.users,
    vhosts: [{ name: 'shop', metadata: { default_queue_type: 'quorum' } }],
    policies: [
      { ...ha, definition, 'apply-to': 'classic_queues' },
      {
        ...ha,
        definition: { ...definition, 'delivery-limit': 100_000 },
        name: 'ha-quorum',
        'apply-to': 'quorum_queues',
      },
    ],
    queues: [{ ...orders, arguments: { 'x-queue-type': 'quorum' } }],
  });
  expect(await judge(corrected)).toMatch(/^ok/);
});

test.each([
  ['^ord', ['ha', 'short']],
  ['^other', ['short']],
])(
  'a mirroring policy stays in the copy only if it keeps a lower one for %s from a classic queue',
  (pattern, names) => {
    const short = { ...ha, name: 'short', pattern, definition: { 'max-length': 5 } };
    const both = { ...file, policies: [{ ...ha, priority: 1, definition: { 'ha-mode': 'all' } }, short] };
    const { policies } = correctDefinitions(both, both, '3.13.7', { targetVersion: '4.3.6', queueTypes: new Map() });
    expect(policies).toMatchObject(names.map((name) => ({ name })));
    expect(JSON.stringify(policies)).not.toContain('ha-mode');
  },
);

test('invalid JSON blocks, and is not quoted', async () => {
  const [line] = verdictLines(await bootDefinitions(clusterWith('{"password":hunter2', '4.0.5'), upgradeTo('4.2.5')));
  expect(line).toMatch(/^blocker.*not valid JSON/);
  expect(line).not.toContain('hunter2');
});

test.each(['load_definitions = /unreadable', 'load_definitions = $(FILE)', 'definitions.import_backend = https'])(
  '%s is not checked',
  async (conf) => {
    expect(await bootDefinitions(clusterWith({}, '4.2.5', 'quorum', conf), restart())).toMatchObject([
      { level: 'warning', unchecked: true },
    ]);
  },
);

test('the script reads hidden files too, and stops at its limit', ({ onTestFinished }) => {
  const directory = mkdtempSync(join(tmpdir(), 'rabbitctl-boot-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  for (const name of ['a b', '.old']) writeFileSync(join(directory, name), '{}');
  const read = (limit: string) =>
    spawnSync('sh', ['-c', readFilesScript, 'sh', directory, limit], { encoding: 'utf8' });
  expect(read('4')).toMatchObject({ status: 0, stdout: `${directory}/a b\0{}\0${directory}/.old\0{}\0` });
  expect(read('3')).toMatchObject({ status: 1, stderr: expect.stringContaining('at most') });
});

test('a binding that a later patch refuses blocks, judged by the type of its exchange', async () => {
  const linesFor = async (type: string) => {
    const exchanges = [{ vhost: 'shop', name: 'events', type }];
    const bindings = [{ vhost: 'shop', source: 'events', destination: 'orders', routing_key: '#.a.#.b.#' }];
    const cluster = clusterWith({ exchanges, bindings }, '4.3.1');
    return verdictLines(await bootDefinitions(cluster, upgradeTo('4.3.6'))).join();
  };
  expect(await linesFor('topic')).toMatch(/^blocker.*binding #\.a\.#\.b\.# from events to orders in shop/s);
  expect(await linesFor('direct')).toMatch(/^ok/);
});
