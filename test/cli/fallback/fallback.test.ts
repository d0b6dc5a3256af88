import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import { formatterNames } from '../../../src/format/formatter.ts';
import { type Broker, broker, refuse } from '../broker.ts';
import { nodeTool, type OwnTool } from '../own-tool.ts';
import { type Ran, run, type WorldOptions } from '../world.ts';

let node: Broker;
let tool: OwnTool;
beforeEach(async () => {
  node = await broker({
    'GET queues/%2F': [{ name: 'q', vhost: '/', type: 'classic', messages: 1 }],
    'GET users': 401,
  });
  tool = nodeTool(node.url, { stdout: 'what the tool prints\n' });
});
const ask = (words: readonly string[], options?: WorldOptions): Promise<Ran> =>
  run(['--config', tool.config, ...words], options);

describe('fallback to the node tool', () => {
  it('passes the output on unchanged and prints the reason on stderr', async () => {
    expect(await ask(['list_queues', 'name', 'pid'])).toEqual({
      code: 0,
      stdout: 'what the tool prints\n',
      stderr: "Asking the node's own rabbitmqctl: HTTP does not provide pid as the node tool prints it\n",
    });
    expect(node.requests().filter((request) => request.includes('queues'))).toEqual([]);
  });

  it.each<readonly [string, readonly string[]]>([
    ['list_queues name pid', ['list_queues', 'name', 'pid']],
    ['-p a_b list_queues pid', ['list_queues', '--vhost', 'a_b', 'pid']],
    ['list_queues pid -q --debug --no-color', ['list_queues', '--quiet', 'pid']],
    ['list_queues --offline --no-table-headers pid', ['list_queues', '--offline', '--no-table-headers', 'pid']],
    ['list_queues pid --json', ['list_queues', '--formatter', 'json', 'pid']],
    ['list_queues pid --timeout 9', ['list_queues', '--timeout', '9', 'pid']],
    ['list_queues pid --api_only=false', ['list_queues', 'pid']],
    ...formatterNames.map(
      (name) => [`list_queues pid --formatter ${name}`, ['list_queues', '--formatter', name, 'pid']] as const,
    ),
  ])('%s: passes the arguments on without rabbitctl-only options', async (line, words) => {
    await ask(line.split(' '));
    expect(tool.calls()[0]).toEqual({ tool: 'rabbitmqctl', words: ['--node', 'rabbit@mq1', ...words], stdin: '' });
  });

  it('accepts a tool-specific formatter only for commands of that tool', async () => {
    expect((await ask(['plugins', 'list', '--formatter', 'plugins'])).code).toBe(0);
    expect((await ask(['runtime_thread_stats', '--formatter', 'msacc'])).code).toBe(0);
    expect(tool.calls().map(({ words }) => words.slice(-2))).toEqual([
      ['--formatter', 'plugins'],
      ['--formatter', 'msacc'],
    ]);
    expect((await ask(['list_queues', '--formatter', 'plugins'])).code).toBe(64);
  });

  it('keeps arguments with special characters intact', async () => {
    const odd = '$HOME `id` "quoted" \'single\' \\ back\nline';
    await ask(['list_queues', '-p', odd, 'pid']);
    expect(tool.calls()[0]?.words).toEqual(['--node', 'rabbit@mq1', 'list_queues', '--vhost', odd, 'pid']);
  });

  it('passes an unknown command unchanged to the named node, where a plugin may have it', async () => {
    const done = await ask(['-n', 'rabbit@mq1', 'frobnicate', '--deep', '-n 3', 'é']);
    expect(done).toEqual({ code: 0, stdout: 'what the tool prints\n', stderr: '' });
    const words = ['--node', 'rabbit@mq1', 'frobnicate', '--deep', '-n 3', 'é'];
    expect(tool.calls()).toEqual([{ tool: 'rabbitmqctl', words, stdin: '' }]);
  });

  it.each([
    [['frobnicate']],
    [['frobnicate', '--', '-n', 'rabbit@mq1']],
    [['-n', 'rabbit@mq1', 'list_qeues']],
    [['-n', 'rabbit@mq1', '']],
    [['-n', 'rabbit@mq1', 'plugins', 'frobnicate']],
  ])('%j asks no node', async (words) => {
    expect(await ask(words)).toMatchObject({ code: 64, stdout: '' });
    expect(tool.calls()).toEqual([]);
  });

  it('each command asks the tool that has it', async () => {
    await ask(['log_tail_stream', '--duration', '1']);
    expect(tool.calls()).toMatchObject([{ tool: 'rabbitmq-diagnostics' }]);
  });

  it('addresses a node with a full host name by its long name', async () => {
    tool = nodeTool(node.url, { node: 'rabbit@mq1.example.com' });
    await ask(['start_app']);
    expect(tool.calls()[0]?.words).toEqual(['--longnames', '--node', 'rabbit@mq1.example.com', 'start_app']);
  });

  it('passes on the exit code and the errors', async () => {
    tool = nodeTool(node.url, { stderr: 'Error:\n{:bad, "thing"}\n', code: 70 });
    expect(await ask(['list_queues', 'pid'])).toEqual({
      code: 70,
      stdout: '',
      stderr:
        'Asking the node\'s own rabbitmqctl: HTTP does not provide pid as the node tool prints it\nError:\n{:bad, "thing"}\n',
    });
  });

  it('prints no notice for a command that always uses the node tool', async () => {
    expect(await ask(['start_app'])).toEqual({ code: 0, stdout: 'what the tool prints\n', stderr: '' });
    expect(node.seen).toEqual([]);
  });
});

it('does not repeat a banner that is already on the terminal', async () => {
  node = await broker({ 'GET users': (response) => void setTimeout(() => refuse(response, 401), 700) });
  tool = nodeTool(node.url, { stdout: 'what the tool prints\n' });
  const ran = await ask(['list_users'], { terminal: true });
  expect(ran.stdout).toBe('Listing users ...\nwhat the tool prints\n');
  expect(tool.calls()).toMatchObject([{ words: ['--node', 'rabbit@mq1', 'list_users', '--quiet'] }]);
});

it('does not repeat the banner of export_definitions to a file', async () => {
  node = await broker({ 'GET definitions': (response) => void setTimeout(() => refuse(response, 401), 700) });
  tool = nodeTool(node.url, { stdout: '{}' });
  const file = join(dirname(tool.config), 'definitions.json');
  const ran = await ask(['export_definitions', file], { terminal: true });
  expect(ran.stdout).toBe(`Exporting definitions in JSON to a file at "${file}" ...\n`);
  expect(readFileSync(file, 'utf8')).toBe('{}');
});

describe('no usable HTTP at all', () => {
  it('falls back if the connection is refused', async () => {
    await node.stop();
    const ran = await ask(['list_users']);
    expect(ran).toMatchObject({ code: 0, stdout: 'what the tool prints\n' });
    expect(ran.stderr).toMatch(/^Asking the node's own rabbitmqctl: .*\n$/);
    expect(tool.calls()).toHaveLength(1);
  });

  it('falls back if the default guest login is refused', async () => {
    const ran = await ask(['list_users']);
    expect(ran).toMatchObject({ code: 0, stdout: 'what the tool prints\n' });
  });

  it('does not fall back if an explicit login is refused', async () => {
    const ran = await ask(['--username', 'ops', 'list_users'], { env: { RABBITCTL_PASSWORD: 'wrong' } });
    expect(ran).toMatchObject({ code: 77, stdout: '' });
    expect(tool.calls()).toEqual([]);
  });

  it('a write that may have happened is not repeated by the tool', async () => {
    node = await broker({
      'GET whoami': { name: 'guest' },
      'GET vhosts/v': 404,
      'PUT vhosts/v': (response) => response.destroy(),
    });
    tool = nodeTool(node.url);
    expect((await ask(['add_vhost', 'v'])).code).toBe(69);
    expect(tool.calls()).toEqual([]);
  });

  it.each([
    ['list_users', /Error: .* does not accept guest.*\n {2}Name a user with --username(.|\n)*Node tool: /],
    ['status', /\n {2}Reason: HTTP does not report .*\n {2}Add --api-only /],
  ])('%s without a node tool first says what works over HTTP', async (command, advice) => {
    tool = nodeTool(node.url, { stderr: 'rabbitctl-cannot: tool-missing\n', code: 69 });
    expect(await ask([command])).toMatchObject({ code: 69, stderr: expect.stringMatching(advice) });
  });

  it('reports both failures in one error, with the exit code of the second', async () => {
    await node.stop();
    tool = nodeTool(node.url, { stderr: 'rabbitctl-cannot: tool-missing\n', code: 69 });
    const ran = await ask(['list_users']);
    expect(ran.code).toBe(69);
    expect(ran.stderr).toMatch(
      /Error: rabbit@mq1 does not answer over HTTP or through the node tool\n {2}HTTP: .*\n {2}Node tool: /,
    );
  });
});

describe('--api-only', () => {
  it('a column that HTTP lacks is empty', async () => {
    const ran = await ask(['--api-only', '-q', 'list_queues', 'name', 'pid']);
    expect(ran).toMatchObject({ code: 0, stdout: 'name\tpid\nq\t\n' });
    expect(tool.calls()).toEqual([]);
  });

  it('fails otherwise, without asking the node tool', async () => {
    const refused = await ask(['--api-only', 'list_users']);
    expect(refused).toMatchObject({ code: 77 });
    expect((await ask(['--api-only', 'stop_app'])).code).toBe(69);
    expect((await ask(['--api-only', 'on-node', '--', 'rabbitmqctl', 'status'])).code).toBe(69);
    expect(tool.calls()).toEqual([]);
  });
});

describe('secrets', () => {
  it('adds no implicit options when a password goes on stdin', async () => {
    node = await broker({ 'GET users/alice': (response) => void setTimeout(() => refuse(response, 401), 700) });
    tool = nodeTool(node.url);
    const ran = await ask(['add_user', 'alice', 's3cret'], { terminal: true, env: { RABBITCTL_TIMEOUT: '7' } });
    expect(ran.code).toBe(0);
    expect(tool.calls()).toMatchObject([{ words: ['--node', 'rabbit@mq1', 'add_user', 'alice'], stdin: 's3cret\n' }]);
  });

  it('sends a password to the node tool on stdin, never as an argument', async () => {
    await node.stop();
    await ask(['add_user', 'alice', 's3cret']);
    expect(tool.calls()).toEqual([
      { tool: 'rabbitmqctl', words: ['--node', 'rabbit@mq1', 'add_user', 'alice'], stdin: 's3cret\n' },
    ]);
  });

  it.each(['s3cret ', 's3\ncret'])(
    'does not send %j on stdin, because the node tool would read a different password',
    async (password) => {
      await node.stop();
      const ran = await ask(['add_user', 'alice', password]);
      expect([ran.code, tool.calls()]).toEqual([65, []]);
    },
  );

  it('forwards a password from stdin on stdin', async () => {
    await node.stop();
    await ask(['add_user', 'alice'], { input: 's3cret\n' });
    expect(tool.calls()).toMatchObject([{ words: ['--node', 'rabbit@mq1', 'add_user', 'alice'], stdin: 's3cret\n' }]);
  });

  it('--debug shows no secret', async () => {
    await node.stop();
    const ran = await ask(['--debug', 'add_user', 'alice', 's3cret']);
    expect(ran.stderr + ran.stdout).not.toContain('s3cret');
  });
});

it.each([
  ['add_user', 'Adding user "a" ...\nPassword: \nDone. Do not forget the permissions.\n', ''],
  ['change_password', 'Changing password for user "a" ...\nPassword: \n', ''],
  ['authenticate_user', 'Authenticating user "a" ...\nPassword: \nSuccess\n', 'Success\n'],
])('%s -q gives the tool no option, which would keep it from reading the password', async (name, theirs, stdout) => {
  const { config, calls } = nodeTool('http://127.0.0.1:1', { stdout: theirs });
  const ran = await run(['--config', config, '-q', '--timeout', '30', name, 'a', 'secret']);
  expect(ran).toEqual({ code: 0, stdout, stderr: '' });
  expect(calls().at(-1)).toMatchObject({ words: ['--node', 'rabbit@mq1', name, 'a'], stdin: 'secret\n' });
  expect((await run(['--config', config, name, 'a', 'secret'])).stdout).toBe(theirs.replace('Password: \n', ''));
});

it('authenticate_user does not blame the password when guest may not identify the node', async () => {
  const { url } = await broker({ 'GET overview': 401, 'GET whoami': { name: 'a' } });
  const { config } = nodeTool(url, { stdout: 'Success\n' });
  const ran = await run(['--config', config, '-n', 'rabbit@mq1', '-q', 'authenticate_user', 'a', 'secret']);
  expect(ran).toEqual({ code: 0, stdout: 'Success\n', stderr: '' });
});
