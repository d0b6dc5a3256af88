import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { migrationParameter } from '../../src/runs/migration/plan/record.ts';
import { json } from '../api/servers.ts';
import { type Answer, type Broker, broker, refuse } from './broker.ts';
import { run, World, type WorldOptions } from './world.ts';

let home: string;
let file: string;
let node: Broker;

const password = ' pass word ';
const whoami: Answer = (response) =>
  [`Basic ${btoa(`ops:${password}`)}`, 'Bearer tok'].includes(response.req.headers.authorization ?? '')
    ? json(response, { name: 'ops', tags: ['management'] })
    : refuse(response, 401);

beforeEach(async () => {
  home = mkdtempSync(join(tmpdir(), 'rabbitctl-home-'));
  onTestFinished(() => rmSync(home, { recursive: true }));
  file = join(home, '.config/rabbitctl/config.toml');
  node = await broker({
    'GET whoami': whoami,
    'GET nodes': 403,
    'GET vhosts': [{ name: '/' }, { name: 'shop' }],
    'GET queues': [{ vhost: 'shop', name: 'orders' }],
    'GET queues/%2F': [],
    'GET queues/shop': [{ vhost: 'shop', name: 'orders', messages: 3 }],
    'DELETE queues/shop/orders/contents': 204,
  });
});

const typed = (line: string, { env, ...options }: WorldOptions = {}) =>
  run(line.split(' '), { ...options, env: { HOME: home, ...env } });
const connect = (more = '', options: WorldOptions = { input: `${password}\n` }) =>
  typed(
    `connect ${node.url}/#/queues${more.includes('--name') ? '' : ' --name prod'} --api-only --username ops --password-stdin${more}`,
    options,
  );

function configure(text: string): void {
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, text);
}

describe('connect', () => {
  it('saves the password apart, with its spaces, and says what another tag would unlock', async () => {
    expect(await connect()).toMatchObject({ code: 0, stdout: expect.stringContaining('The tag monitoring would') });
    expect(readFileSync(file, 'utf8')).toMatch(/^default = "prod"\n\n\[clusters.prod\]\nnodes = \["rabbit@mq1"\]/);
    expect(readFileSync(file, 'utf8')).not.toContain(password.trim());
    expect(readFileSync(join(dirname(file), 'secrets/prod'), 'utf8')).toBe(`${password}\n`);
  });

  it.each([
    [{ RABBITCTL_USERNAME: 'ops', RABBITCTL_PASSWORD: password }, '', 'password_env = "RABBITCTL_PASSWORD"'],
    [{ OWN: password }, ' --username ops --password-env OWN', 'password_env = "OWN"'],
    [{ RABBITCTL_TOKEN: 'tok' }, '', 'token_env = "RABBITCTL_TOKEN"'],
    [{}, ' --token-command ["echo","tok"]', 'token_command = ["echo", "tok"]'],
  ])('keeps the source of a secret: %j%s', async (env, options, line) => {
    const leftover = { RABBITCTL_URL: 'http://other:pw@127.0.0.1:1', RABBITCTL_CLUSTER: 'gone' };
    const ran = await typed(`connect ${node.url} --api-only${options}`, { env: { ...leftover, ...env } });
    expect(ran).toMatchObject({ code: 0, stdout: expect.stringContaining('RABBITCTL_CLUSTER is set') });
    expect(readFileSync(file, 'utf8')).toContain(line);
    expect(readdirSync(dirname(file))).toEqual(['config.toml']);
  });

  it.each([
    ['a wrong password', '', 'wrong\n', 77],
    ['no password', '', '', 65],
    ['a misspelt virtual host', ' -p shpo', `${password}\n`, 65],
    ['--dry-run', ' --dry-run', `${password}\n`, 0],
  ])('writes nothing after %s', async (_, more, input, code) => {
    expect([(await connect(more, { input })).code, readdirSync(home)]).toEqual([code, []]);
  });

  it('does not say that this machine was asked if the address is silent', async () => {
    const { code, stderr } = await typed('connect http://127.0.0.1:1');
    expect([code, stderr]).toEqual([69, expect.not.stringContaining('No cluster is named')]);
  });

  describe('to another machine without TLS', () => {
    // The fake broker is the proxy, so it gets every request.
    const proxied = () => ({ HOME: home, http_proxy: node.url, https_proxy: node.url, RABBITCTL_TOKEN: 'tok' });

    it.each([
      ['mq1', 69],
      ['mq1 --yes', 69],
      ['mq1:15672', 64],
    ])('sends no login for %s', async (address, code) => {
      const ran = await typed(`connect ${address} --api-only`, { env: proxied() });
      expect(ran).toMatchObject({ code, stderr: expect.stringContaining('with http://mq1:15672 as the address') });
      expect([node.requests(), readdirSync(home)]).toEqual([[], []]);
    });

    it('follows a typed http://', async () => {
      expect(await typed('connect http://mq1:15672 --api-only', { env: proxied() })).toMatchObject({ code: 0 });
    });

    it.each([
      ['y', 0],
      ['', 69],
    ])('asks on a terminal, and gets "%s"', async (answer, code) => {
      const world = new World({ terminal: true, env: proxied() });
      const ran = world.run(['connect', 'mq1', '--api-only']);
      await expect.poll(() => world.stderr, { timeout: 30_000 }).toContain('Use it anyway?');
      expect(node.requests()).toEqual([]);
      world.stdin.write(`${answer}\r`);
      expect([(await ran).code, existsSync(file)]).toEqual([code, code === 0]);
    });
  });

  it('tries the node tool through the prefix of --exec', async () => {
    const exec = JSON.stringify([process.execPath, join(import.meta.dirname, 'fake-tool.mjs'), home]);
    const ran = await run(['connect', node.url, '--exec', exec], { env: { HOME: home, RABBITCTL_TOKEN: 'tok' } });
    expect(ran).toMatchObject({ code: 0, stdout: expect.stringMatching(/HTTP +exec\nrabbit@mq1 +works +works/) });
    expect(readFileSync(join(home, 'calls'), 'utf8')).toContain('"--node","rabbit@mq1","ping"');
  });

  it('replaces an entry only with --yes, and never overwrites its password file', async () => {
    await connect();
    const before = readFileSync(file, 'utf8');
    expect([(await connect(' -p shop')).code, readFileSync(file, 'utf8')]).toEqual([64, before]);
    expect((await connect(' -p shop --yes')).stdout).toContain('It no longer uses');
    expect(readFileSync(file, 'utf8')).toMatch(/vhost = "shop".*secrets.prod-2"/s);
  });

  it('creates the file of --config, and leaves the default of a file with clusters', async () => {
    const own = join(home, 'own.toml');
    await connect(` --config ${own}`);
    expect((await connect(` --config ${own} --name test`)).stdout).toContain(`--config ${own} use-cluster test`);
    expect([existsSync(file), readFileSync(own, 'utf8')]).toEqual([false, expect.stringMatching(/^default = "prod"/)]);
  });
});

describe('use-cluster and list_clusters', () => {
  const inUse = async (env = {}, more = '') =>
    JSON.parse((await typed(`list_clusters -o json${more}`, { env })).stdout).map(
      (row: { in_use: string }) => row.in_use,
    );

  it('mend a default that names no cluster, and say why a cluster is in use', async () => {
    configure('default = "gone"\n[clusters.a]\nnodes = ["rabbit@a"]\n[clusters.b]\n');
    expect(await typed('use-cluster bb')).toMatchObject({ code: 78, stderr: expect.stringContaining('Known: b, a') });
    const switched = await typed('use-cluster b', { env: { RABBITCTL_URL: node.url } });
    expect(switched).toMatchObject({ code: 0, stderr: expect.stringContaining('RABBITCTL_URL is set') });
    expect(await inUse()).toEqual(['', 'default']);
    expect(await inUse({ RABBITCTL_CLUSTER: 'a' })).toEqual(['RABBITCTL_CLUSTER', '']);
    expect(await inUse({}, ' -n rabbit@a')).toEqual(['--node', '']);
    for (const env of [{ RABBITCTL_URL: node.url }, { RABBITCTL_CLUSTER: 'c' }])
      expect(await inUse(env)).toEqual(['', '']);
  });

  it('a key of api one level too high gets its place', async () => {
    configure('[clusters.a]\nurl = "http://a:15672"\n');
    expect((await typed('list_clusters')).stderr).toContain('It belongs in api: write api.url');
  });
});

describe('virtual hosts', () => {
  const entry = (more = '') =>
    configure(
      `default = "prod"\n[clusters.prod]\n${more}api_only = true\napi = { url = "${node.url}", token_command = ["echo", "tok"] }\n`,
    );

  it('the default shows in the banner, and gives way to -p and --all-vhosts', async () => {
    entry('vhost = "shop"\n');
    expect(await typed('purge_queue orders')).toMatchObject({
      code: 0,
      stdout: expect.stringContaining("vhost 'shop'"),
    });
    expect((await typed('list_queues -p /')).stdout).toContain('for vhost / ');
    expect((await typed('list_queues --all-vhosts')).stderr).not.toMatch(/cannot be used together|Using/);
  });

  it('the default is validated like -p', async () => {
    entry('vhost = "shop"\n');
    expect([(await typed('migrate-queues run --into shop')).code, node.requests()]).toEqual([64, []]);
  });

  it('a command for all virtual hosts does not claim to use the default', async () => {
    entry('vhost = "shop"\n');
    for (const line of ['health', 'check_for_quorum_queues_without_an_elected_leader --across-all-vhosts .'])
      expect((await typed(line)).stderr).not.toContain('Using the virtual host');
    expect((await typed('health --queues orders')).stderr).toContain('Using the virtual host "shop"');
  });

  it('migrate-queues abort looks for the migration where a run without -p has made it', async () => {
    const record = { way: 'beside', vhost: 'shop', into: 'new', queues: [], copies: [], done: ['let-in'] };
    const value = { members: ['rabbit@mq1'], migration: JSON.stringify(record) };
    node = await broker({
      'GET nodes': [{ name: 'rabbit@mq1', running: true }],
      'GET global-parameters': [{ name: migrationParameter('shop'), value }],
    });
    entry('vhost = "shop"\n');
    const said = async (more: string) => (await typed(`migrate-queues abort${more}`)).stderr;
    expect(await said('')).toBe(await said(' -p shop'));
    expect(await said('')).not.toBe(await said(' -p /'));
  });

  it('a question shows the default', async () => {
    entry('vhost = "shop"\n');
    expect((await typed('purge_queue --pattern ord')).stderr).toContain('Cluster: prod, virtual host "shop"');
  });

  it('a terminal says where the queues are, and a pipe does not ask', async () => {
    entry();
    for (const line of ['list_queues', 'purge_queue orders']) await typed(line);
    expect(node.requests()).not.toContain('GET queues');
    const empty = await typed('list_queues', { terminal: true });
    expect(empty.stderr).toContain('"shop" has 1 queue.\nTo list them: rabbitctl list_queues -p shop');
    const missed = await typed('purge_queue orders', { terminal: true });
    expect(missed).toMatchObject({
      code: 65,
      stderr: expect.stringContaining('in the virtual host "shop". Use -p shop'),
    });
  });
});
