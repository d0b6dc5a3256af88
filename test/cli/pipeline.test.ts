import type { Writable } from 'node:stream';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { json } from '../api/servers.js';
import { type Broker, broker, refuse } from './broker.js';
import { type Ran, run, World } from './world.js';

const queues = [
  { name: 'b', vhost: '/', type: 'classic', messages: 2 },
  { name: 'a\tb', vhost: '/', type: 'classic', messages: 0 },
];
let node: Broker;
beforeEach(async () => {
  node = await broker({
    'GET queues/%2F': queues,
    'GET users': [{ name: 'guest', tags: ['administrator'] }],
    'PUT policies/%2F/p': (response) => refuse(response, 400, 'Validation failed\n\nmax-length must be a number'),
    'GET users/eve': { name: 'eve', tags: [] },
    'DELETE users/eve': 204,
    'GET queues': [],
    'GET nodes': [{ name: 'rabbit@mq1', running: true }],
  });
});
const ask = (...words: readonly string[]): Promise<Ran> => run(['--url', node.url, '--api-only', ...words]);

describe('the banner', () => {
  it('comes before the rows, on stdout', async () => {
    const { code, stdout, stderr } = await ask('list_queues');
    expect(stdout).toBe('Timeout: 60.0 seconds ...\nListing queues for vhost / ...\nname\tmessages\nb\t2\na\tb\t0\n');
    expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
  });

  it.each([
    ['-q', 'name\tmessages\nb\t2\na\tb\t0\n'],
    ['-s', 'b\t2\na\tb\t0\n'],
    ['--no-table-headers', 'Timeout: 60.0 seconds ...\nListing queues for vhost / ...\nb\t2\na\tb\t0\n'],
  ])('%s', async (flag, stdout) => {
    expect((await ask('list_queues', flag)).stdout).toBe(stdout);
  });

  it.each(['json', 'csv', 'json_stream'])('is left out for %s', async (formatter) => {
    expect((await ask('list_queues', '--formatter', formatter)).stdout).not.toContain('Listing');
  });

  it('is printed for erlang and for a command without output', async () => {
    expect((await ask('list_users', '--formatter', 'erlang')).stdout).toMatch(/^Listing users \.\.\.\n\[/);
    expect(await ask('delete_user', 'eve')).toEqual({ code: 0, stdout: 'Deleting user "eve" ...\n', stderr: '' });
  });

  it('is printed even if the broker then refuses, as in rabbitmqctl', async () => {
    const { code, stdout, stderr } = await ask('delete_vhost', 'bob');
    expect({ code, stdout }).toEqual({ code: 65, stdout: 'Deleting vhost "bob" ...\n' });
    expect(stderr).toBe("Error: Virtual host 'bob' does not exist\n");
  });

  it('is not printed for an invalid command line', async () => {
    expect(await ask('list_queues', 'nmae')).toMatchObject({ code: 64, stdout: '' });
  });
});

describe('JSON', () => {
  it('has only JSON on stdout', async () => {
    const { stdout } = await ask('list_queues', '--json');
    expect(JSON.parse(stdout)).toEqual(queues.map(({ name, messages }) => ({ name, messages })));
  });

  it('names the node if the command has no output', async () => {
    const { stdout } = await ask('delete_user', 'eve', '--formatter', 'json');
    expect(JSON.parse(stdout)).toEqual({ node: 'rabbit@mq1', result: 'ok' });
  });

  it('errors are JSON on stderr with exit code 69, as in rabbitmqctl', async () => {
    const { code, stdout, stderr } = await ask('add_user', 'eve', 'p', '--json');
    expect({ code, stdout }).toEqual({ code: 69, stdout: '' });
    expect(JSON.parse(stderr)).toMatchObject({ result: 'error', message: 'User "eve" already exists' });
  });

  it('errors include the node if one was named', async () => {
    const { stderr } = await ask('add_user', 'eve', 'p', '--json', '-n', 'rabbit@mq1');
    expect(JSON.parse(stderr)).toEqual({
      result: 'error',
      node: 'rabbit@mq1',
      message: 'User "eve" already exists',
    });
  });

  it('usage errors are JSON too, with their own exit code', async () => {
    const { code, stderr } = await ask('list_queues', 'nmae', '--json');
    expect(code).toBe(64);
    expect(JSON.parse(stderr)).toMatchObject({ result: 'error', message: 'Info key(s) nmae are not supported' });
  });

  it.each([
    [['delete_user', '--json'], 'a missing argument'],
    [['delete_user', 'bob', '--jsn', '--formatter', 'json'], 'an unknown option'],
  ])('%j: %s too', async (words) => {
    const { code, stderr } = await ask(...words);
    expect(code).toBe(64);
    expect(JSON.parse(stderr)).toMatchObject({ result: 'error' });
  });
});

describe('exit codes', () => {
  it.each<readonly [string, readonly string[], number, string]>([
    [
      'an unknown column',
      ['list_queues', 'nmae'],
      64,
      'Error: Info key(s) nmae are not supported\n  Did you mean name?',
    ],
    [
      'a surplus argument',
      ['list_users', 'x'],
      64,
      'Error: too many arguments: "x"\n  Usage: rabbitctl list_users [--sort COLUMN] [--filter CONDITION] [--limit N]\n',
    ],
    ['an empty user name', ['add_user', '', 'p'], 65, 'Error: user name cannot be an empty string\n'],
    ['a refused policy', ['set_policy', 'p', 'x', '{}'], 69, 'Error: Validation failed'],
    ['an unknown policy', ['clear_policy', 'none'], 69, 'Error: Parameter does not exist\n'],
    ['an unknown vhost', ['delete_vhost', 'none'], 65, "Error: Virtual host 'none' does not exist\n"],
  ])('%s', async (_, words, code, stderr) => {
    const ran = await ask(...words);
    expect(ran.code).toBe(code);
    expect(ran.stderr.slice(0, stderr.length)).toBe(stderr);
  });

  it('an unknown formatter gets a suggestion', async () => {
    const ran = await ask('list_users', '--formatter', 'jsn');
    expect(ran).toMatchObject({ code: 64, stdout: '' });
    expect(ran.stderr).toMatch(/^Error: .*jsn.*\n {2}Did you mean '?json'?\?/);
  });

  it('--timeout 0 fails at once with 75 and sends no request', async () => {
    const ran = await ask('list_users', '--timeout', '0');
    expect(ran).toMatchObject({ code: 75, stdout: '' });
    expect(ran.stderr).toContain('operation list_users timed out. Timeout value used: 0');
    expect(node.seen).toEqual([]);
  });

  it('a late answer exits with 75', async () => {
    const slow = await broker({ 'GET users': () => {} });
    const ran = await run(['--url', slow.url, '--api-only', '--timeout', '1', 'list_users']);
    expect(ran.code).toBe(75);
  });

  it('a refused login exits with 77', async () => {
    const closed = await broker({ 'GET users': 401 });
    const ran = await run(['--url', closed.url, '--username', 'ops', '--api-only', 'list_users'], {
      env: { RABBITCTL_PASSWORD: 's3cret' },
    });
    expect(ran.code).toBe(77);
    expect(ran.stderr).not.toContain('s3cret');
  });

  it('a refused connection exits with 69', async () => {
    await node.stop();
    expect((await ask('list_users')).code).toBe(69);
  });
});

describe('--dry-run', () => {
  it('checks, prints the banner, and sends nothing', async () => {
    expect(await ask('add_vhost', 'shop', '--dry-run')).toEqual({
      code: 0,
      stdout: 'Adding vhost "shop" ...\n',
      stderr: '--dry-run: nothing was run.\n',
    });
    expect(node.seen).toEqual([]);
    expect((await ask('list_queues', 'nmae', '--dry-run')).code).toBe(64);
  });
});

describe('help', () => {
  it.each([
    [['help', 'list_queues']],
    [['list_queues', '--help']],
    [['--help', 'list_queues']],
    [['list_queues', '-?']],
    [['set_policy', '--help']],
  ])('%j', async (words) => {
    const { code, stdout, stderr } = await run(words);
    expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
    expect(stdout).toContain(`USAGE\n  rabbitctl ${words.find((word) => word.includes('_'))} `);
  });

  it.each([[['help']], [['--help']], [['-h']], [['-?']]])('%j lists the first commands', async (words) => {
    const { code, stdout } = await run(words);
    expect(code).toBe(0);
    expect(stdout).toContain('\n  list_queues, ');
  });

  it('of an unknown command suggests one', async () => {
    expect(await run(['help', 'list_qeues'])).toMatchObject({ code: 64, stdout: '' });
  });

  it('without a command the usage goes to stderr with 64', async () => {
    const { code, stdout, stderr } = await run(['-q']);
    expect({ code, stdout }).toEqual({ code: 64, stdout: '' });
    expect(stderr).toContain('\n  list_queues, ');
  });

  it('--version prints the version of rabbitctl', async () => {
    expect((await run(['--version'])).stdout).toMatch(/^\d+\.\d+\.\d+\n$/);
  });
});

describe('Ctrl-C', () => {
  it('during a request ends with 130', async () => {
    const world = new World();
    const slow = await broker({ 'GET users': () => world.interrupt() });
    const ran = await world.run(['--url', slow.url, '--api-only', 'list_users']);
    expect(ran.code).toBe(130);
    expect(ran.stderr).toMatch(/^Error: aborted: GET \/api\/users /);
  });
});

it('a reader that closes early (EPIPE) is not an error', async () => {
  const world = new World();
  (world.outside.stdout as Writable).destroy(Object.assign(new Error('write EPIPE'), { code: 'EPIPE' }));
  world.outside.stdout.on('error', () => {});
  expect(await world.run(['--url', node.url, '--api-only', 'list_users'])).toMatchObject({ code: 0, stderr: '' });
});

it('--debug prints requests to stderr, without the password', async () => {
  const ran = await run(['--url', node.url, '--username', 'ops', '--debug', '--api-only', 'list_users'], {
    env: { RABBITCTL_PASSWORD: 's3cret' },
  });
  expect(ran.stderr).toContain('/api/users');
  expect(ran.stderr).not.toContain('s3cret');
  expect(ran.stderr).not.toContain(Buffer.from('ops:s3cret').toString('base64'));
});

afterEach(() => node.stop());

it('reports a response that is not a list as a server error, without a stack trace', async () => {
  const odd = await broker({ 'GET users': (response) => json(response, 'hello') });
  const ran = await run(['--url', odd.url, '--api-only', 'list_users']);
  expect(ran.code).toBe(69);
  expect(ran.stderr).not.toContain('bug');
});

it.each([
  ['exists', [{ name: 'shop' }], 0, /^$/],
  ['does not exist', [{ name: 'shops' }], 65, /Virtual host 'shop' does not exist.*Did you mean/],
  ['cannot be checked', 500, 69, /500/],
])('the exit code of an empty list whose virtual host %s', async (_, vhosts, code, error) => {
  const { url } = await broker({ 'GET whoami': { name: 'ann', tags: ['management'] }, 'GET vhosts': vhosts });
  const ran = await run(['--url', url, '--api-only', 'list_bindings', '-p', 'shop', '-o', 'json']);
  expect(ran).toEqual({ code, stdout: '[]\n', stderr: expect.stringMatching(error) });
});
