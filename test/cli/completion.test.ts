import { mkdtempSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import completion from '../../src/commands/completion.ts';
import { json } from '../api/servers.ts';
import { broker } from './broker.ts';
import { type Ran, run } from './world.ts';

const breaks = ' \t\n"\'@><=;|&(:';

/** Servers in this process may answer late on a busy machine. */
const patient = { RABBITCTL_PATIENT: '1' };

/** The completions that bash, zsh or fish get at the end of a line. */
const bash = async (line: string, env = {}): Promise<readonly string[]> =>
  completionsOf(await run(['__complete', 'bash', line, breaks], { env: { ...patient, ...env } }));
const fish = async (line: string, env = {}): Promise<readonly string[]> => {
  const words = line.split(' ').slice(1);
  return completionsOf(
    await run(['__complete', 'fish', `=${words.at(-1)}`, ...words.slice(0, -1)], { env: { ...patient, ...env } }),
  );
};
const words = async (...line: Parameters<typeof fish>) => (await fish(...line)).map((answer) => answer.split('\t')[0]);

function completionsOf({ code, stdout, stderr }: Ran): readonly string[] {
  expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
  return stdout.split('\n').slice(0, -1);
}

describe('policy keys', () => {
  it.each([
    ['rabbitctl update_policy limit --set max-le', ['max-length=', 'max-length-bytes=']],
    ['rabbitctl update_policy limit --unset mess', ['message-ttl']],
    ['rabbitctl change-queue orders --set x-mess', ['x-message-ttl=']],
    [`rabbitctl set_policy limit . '{"mess`, ['{"message-ttl":']],
    [`rabbitctl set_operator_policy limit . '{"max-length":5, "max-le`, ['{"max-length":5, "max-length-bytes":']],
    [`rabbitctl set_operator_policy limit . '{"dead`, []],
    [`rabbitctl set_policy limit . '{"dead-letter-e`, ['{"dead-letter-exchange":']],
    [`rabbitctl set_policy limit . '{"dead-letter-exchange":"mess`, []],
  ])('%s', async (line, found) => {
    expect(await bash(line)).toEqual(found);
  });
});

describe('commands', () => {
  it('completes by prefix, with descriptions', async () => {
    const found = await fish('rabbitctl list_user');
    expect(found.map((line) => line.split('\t')[0])).toEqual([
      'list_user_limits',
      'list_user_permissions',
      'list_user_topic_permissions',
      'list_users',
    ]);
    expect(found.at(-1)).toMatch(/^list_users\tLists? /);
  });

  it.each([
    ['rabbitctl -q list_que', ['list_queues']],
    ['rabbitctl --node rabbit@a list_que', ['list_queues']],
    ['rabbitctl help list_que', ['list_queues']],
    ['rabbitctl list-user-t', ['list-user-topic-permissions']],
    ['rabbitctl help describe_u', ['describe_user']],
    ['rabbitctl plugins is-', ['is-enabled']],
    ['rabbitctl help migrate_queues pl', ['plan']],
    ['rabbitctl list-queues --sort idle_se', ['idle_seconds']],
    ['rabbitctl help plugins en', ['enable']],
    ['rabbitctl help plugins enable ', []],
    ['rabbitctl plug', ['plugins']],
    ['rabbitctl plugins en', ['enable']],
    ['rabbitctl -q plugins en', ['enable']],
    ['rabbitctl nosuch ', []],
    ['rabbitctl he', ['health', 'help']],
    ['rabbitctl rolling-upgrade res', ['resume']],
    ['rabbitctl completion z', ['zsh']],
  ])('%s', async (line, expected) => {
    expect(await words(line)).toEqual(expected);
  });
});

describe('options and their values', () => {
  it.each([
    ['rabbitctl list_queues --of', ['--offline']],
    ['rabbitctl list_queues --offline --of', []],
    ['rabbitctl list_queues --no-off', ['--no-offline']],
    ['rabbitctl list_queues --formatter js', ['json', 'json_stream']],
    ['rabbitctl list_queues --formatter=js', ['--formatter=json', '--formatter=json_stream']],
    ['rabbitctl --formatter js', ['json', 'json_stream']],
    ['rabbitctl set_policy --apply-to cl', ['classic_queues']],
    ['rabbitctl set_policy --apply_to cl', ['classic_queues']],
    ['rabbitctl list_queues messages_re', ['messages_ready', 'messages_ready_ram']],
    ['rabbitctl list_queues messages_ready messages_re', ['messages_ready_ram']],
    [
      'rabbitctl list_queues name,messages_unacknowledged',
      ['name,messages_unacknowledged', 'name,messages_unacknowledged_ram'],
    ],
    ['rabbitctl list_users --vh', []],
    ['rabbitctl list_queues --sort messages_re', ['messages_ready', 'messages_ready_ram']],
    ['rabbitctl list_queues --filter=messages_ready_', ['--filter=messages_ready_ram']],
    ['rabbitctl list_queues --no-ta', ['--no-table-headers']],
    ['rabbitctl help opt', ['options']],
    ['rabbitctl plugins enable rabbitmq_sto', ['rabbitmq_stomp']],
    ['rabbitctl --config ', [':files']],
    ['rabbitctl rolling-upgrade --backup-dir ', [':directories']],
    ['rabbitctl install-links ', [':directories']],
    ['rabbitctl diff-definitions backup.json ', [':files']],
    ['rabbitctl watch --replay ', [':files']],
    ['rabbitctl create-cluster --guest-password-file ', [':files']],
    ['rabbitctl on-node -- rabbitmq-dia', ['rabbitmq-diagnostics']],
    ['rabbitctl on-node -- rabbitmqctl --no', []],
    ['rabbitctl set_user_tags nobody admin', ['administrator']],
    ['rabbitctl list_queues --timeout ', []],
  ])('%s', async (line, expected) => {
    expect(await words(line)).toEqual(expected);
  });
});

describe('live names', () => {
  const cache = () => mkdtempSync(join(tmpdir(), 'rabbitctl-names-'));
  const page = (...names: readonly string[]) => ({ page_count: 1, items: names.map((name) => ({ name })) });

  it('completes queues of the named virtual host; a second TAB sends no request', async () => {
    const node = await broker({ 'GET queues/shop': page('orders', 'orders eu') });
    const folder = cache();
    const env = { RABBITCTL_URL: node.url, XDG_CACHE_HOME: folder };
    expect(await words('rabbitctl purge_queue -p shop or', env)).toEqual(['orders', 'orders eu']);
    expect(node.seen[0]).toMatchObject({ query: { name: '^or', use_regex: 'true', columns: 'name,vhost' } });
    expect(await words('rabbitctl purge_queue -p shop orders', env)).toEqual(['orders', 'orders eu']);
    expect(node.requests()).toEqual(['GET queues/shop']);
    const [file = ''] = readdirSync(join(folder, 'rabbitctl/names'));
    expect(statSync(join(folder, 'rabbitctl/names', file)).mode & 0o777).toBe(0o600);
  });

  it('completes other kinds of objects', async () => {
    const named = (...names: readonly string[]) => names.map((name) => ({ name }));
    const node = await broker({
      'GET vhosts': named('/', 'shop'),
      'GET users': named('alice', 'bob'),
      'GET policies/%2F': named('limit'),
      'GET nodes': named('rabbit@mq1', 'rabbit@mq2'),
      'GET exchanges/%2F': page('', 'amq.topic'),
      'GET feature-flags': named('khepri_db'),
    });
    const env = { RABBITCTL_URL: node.url, XDG_CACHE_HOME: cache() };
    expect(await words('rabbitctl list_queues -p ', env)).toEqual(['/', 'shop']);
    expect(await words('rabbitctl delete_user ', env)).toEqual(['alice', 'bob']);
    expect(await words('rabbitctl clear_policy l', env)).toEqual(['limit']);
    expect(await words('rabbitctl -n rabbit@mq2', env)).toEqual(['rabbit@mq2']);
    expect(await words('rabbitctl status --nodes rabbit@mq1,rabbit@mq2', env)).toEqual(['rabbit@mq1,rabbit@mq2']);
    expect(await words('rabbitctl delete_exchange ', env)).toEqual(['amq.topic']);
    expect(await words('rabbitctl enable_feature_flag ', env)).toEqual(['khepri_db']);
  });

  it('completes clusters and nodes of the config file, whether or not they answer', async () => {
    const folder = cache();
    const config = join(folder, 'config.toml');
    writeFileSync(
      config,
      '[clusters.prod]\nnodes = ["rabbit@127.0.0.2"]\n[clusters.test]\nnodes = ["rabbit@127.0.0.3"]\n',
    );
    const env = { RABBITCTL_CONFIG: config, XDG_CACHE_HOME: folder, RABBITCTL_URL: 'http://127.0.0.1:9' };
    expect(await words('rabbitctl -C ', env)).toEqual(['prod', 'test']);
    expect(await words('rabbitctl -C test -n ', env)).toEqual(['rabbit@127.0.0.3']);
  });

  it('asks again for a longer prefix if there is more than one page', async () => {
    const node = await broker({ 'GET queues/%2F': { page_count: 2, items: [{ name: 'a1', vhost: '/' }] } });
    const env = { RABBITCTL_URL: node.url, XDG_CACHE_HOME: cache() };
    await words('rabbitctl purge_queue a', env);
    await words('rabbitctl purge_queue a', env);
    await words('rabbitctl purge_queue a1', env);
    expect(node.seen.map(({ query }) => query.name)).toEqual(['^a', '^a1']);
  });

  it('offers cached names if the node hangs, and keeps a late answer for the next TAB', async () => {
    let answers = true;
    const node = await broker({ 'GET users': (response) => answers && json(response, [{ name: 'alice' }]) });
    const folder = cache();
    const env = { RABBITCTL_URL: node.url, XDG_CACHE_HOME: folder };
    // A prompt that waited for this timeout would outlast the test.
    const atPrompt = () => run(['__complete', 'fish', '=', '--timeout', '3600', 'delete_user'], { env });
    await words('rabbitctl delete_user ', env);
    const [file = ''] = readdirSync(join(folder, 'rabbitctl/names'));
    const path = join(folder, 'rabbitctl/names', file);
    writeFileSync(path, JSON.stringify({ ...JSON.parse(readFileSync(path, 'utf8')), at: 0 }));
    answers = false;
    expect(await atPrompt()).toMatchObject({ code: 0, stdout: 'alice\n' });
    // The node is not asked again for a while.
    expect(await atPrompt()).toMatchObject({ code: 0, stdout: 'alice\n' });
    // On a busy machine, the first TAB gives up before its request is sent.
    const asked = node.requests().length;
    expect(asked).toBeLessThanOrEqual(2);
    // Only the background process of the first TAB asks it.
    answers = true;
    await words('rabbitctl delete_user ', env);
    expect(node.requests().length).toBeGreaterThan(asked);
    expect(await atPrompt()).toMatchObject({ code: 0, stdout: 'alice\n' });
    expect(node.requests()).toHaveLength(3);
  });

  it('never prompts for a password or runs a command that could prompt', async () => {
    const node = await broker({ 'GET users': [{ name: 'alice' }] });
    const folder = cache();
    const config = join(folder, 'config.toml');
    const ran = join(folder, 'ran');
    writeFileSync(config, `[defaults.api]\nusername = "ops"\npassword_command = ["touch", "${ran}"]\n`);
    const env = { RABBITCTL_URL: node.url, XDG_CACHE_HOME: folder };
    expect(await words('rabbitctl --username ops delete_user ', env)).toEqual([]);
    expect(await words(`rabbitctl --config ${config} delete_user `, env)).toEqual([]);
    expect(node.requests()).toEqual([]);
    expect(readdirSync(folder)).not.toContain('ran');
  });
});

describe('bash', () => {
  const env = async (...names: readonly string[]) => {
    const node = await broker({ 'GET queues/%2F': { page_count: 1, items: names.map((name) => ({ name })) } });
    return { RABBITCTL_URL: node.url, XDG_CACHE_HOME: mkdtempSync(join(tmpdir(), 'rabbitctl-names-')) };
  };

  it.each([
    // name · typed text · text that bash inserts, without the part that readline treats as the previous word
    ['my queue', 'm', ['my\\ queue']],
    ['my queue', '"m', ['my queue']],
    ['my queue', "'m", ['my queue']],
    ['my queue', 'my\\ q', ['my\\ queue']],
    ["it's", "'i", ["it'\\''s"]],
    ['a"$b', '"a', ['a\\"\\$b']],
    ['a$b`c', 'a', ['a\\$b\\`c']],
    ['a@b:c', 'a@b:', ['c']],
    ['a@b:c', 'a@', ['@b:c']],
    ['a@b:c', '"a@', ['a@b:c']],
    ['größe ü', 'gr', ['größe\\ ü']],
  ])('%j, typed as %s', async (name, typed, expected) => {
    expect(await bash(`rabbitctl purge_queue ${typed}`, await env(name))).toEqual(expected);
  });

  it('readline treats an option with = as a separate word', async () => {
    expect(await bash('rabbitctl list_queues --formatter=js')).toEqual(['json', 'json_stream']);
  });

  it('a name with a line break cannot be typed', async () => {
    expect(await bash('rabbitctl purge_queue ', await env('a\nb', 'c'))).toEqual(['c']);
  });
});

it('escapes colons in names for zsh', async () => {
  const node = await broker({ 'GET users': [{ name: 'a:b\\c' }] });
  const env = { RABBITCTL_URL: node.url, XDG_CACHE_HOME: mkdtempSync(join(tmpdir(), 'rabbitctl-names-')) };
  expect(completionsOf(await run(['__complete', 'zsh', '=', 'delete_user'], { env }))).toEqual(['a\\:b\\\\c']);
});

it('reports an error as one line on stderr, which the scripts discard', async () => {
  const ran = await run(['__complete', 'fish', '=', '--config', '/dev/null/x', 'delete_user']);
  expect(ran).toMatchObject({
    code: 1,
    stdout: '',
    stderr: expect.stringMatching(/^no completion: the config file .*\n$/),
  });
});

it('refuses an unsupported shell', async () => {
  expect(await run(['completion', 'tcsh'])).toMatchObject({ code: 64, stdout: '' });
  expect(completion.section).toBe('help');
});
