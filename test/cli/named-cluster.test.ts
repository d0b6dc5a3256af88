import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { ApiSettings } from '../../src/api/api-settings.ts';
import { openApi } from '../../src/api/client.ts';
import { compareIdentities, type Identity } from '../../src/cluster/identity.ts';
import { guardNamedCluster } from '../../src/cluster/named-cluster.ts';
import { thisMachine } from '../../src/config/addresses.ts';
import { readConfig } from '../../src/config/config-file.ts';
import { type Detour, resolveSettings } from '../../src/config/settings.ts';
import { json } from '../api/servers.ts';
import { type Answer, type Broker, broker } from './broker.ts';
import { run } from './world.ts';

const purge = 'DELETE queues/%2F/orders/contents';
const silent = 'http://127.0.0.1:1';

/** All of these have the same node name and cluster name. */
const cluster = (facts: { id?: string; pid?: string; uptime?: number }, more: Record<string, Answer> = {}) =>
  broker({
    'GET global-parameters/internal_cluster_id': facts.id === undefined ? 403 : { value: facts.id },
    'GET nodes': facts.pid === undefined ? 403 : [{ name: 'rabbit@mq1', os_pid: facts.pid, uptime: facts.uptime ?? 9 }],
    'GET definitions': { queues: [] },
    [purge]: 204,
    ...more,
  });

function configOf(entries: Record<string, string>): string {
  const folder = mkdtempSync(join(tmpdir(), 'rabbitctl-named-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const text = Object.entries(entries).map(([name, keys]) => `[clusters.${name}]\napi_only = true\n${keys}\n`);
  writeFileSync(join(folder, 'config.toml'), text.join(''));
  return join(folder, 'config.toml');
}

const at = (url: string, node = 'rabbit@mq1') => `nodes = ["${node}"]\napi.url = "${url}"`;
const login = { RABBITCTL_USERNAME: 'ops', RABBITCTL_PASSWORD: 'secret' };
const writes = ({ requests }: Broker) => requests().filter((line) => !line.startsWith('GET'));
const purgeIn = (entry: string, url: string, ...options: string[]) =>
  run(['-C', 'prod', '-q', 'purge_queue', 'orders', ...options], {
    env: { ...login, RABBITCTL_CONFIG: configOf({ prod: entry }), RABBITCTL_URL: url },
  });

describe('a variable that leads to another cluster with equal names', () => {
  it.each([
    ['its id', { id: 'a' }, { id: 'b' }],
    ['its process, although the id was imported', { id: 'a', pid: '7' }, { id: 'a', pid: '8' }],
    ['its uptime, in containers with one process id', { pid: '7' }, { pid: '7', uptime: 86_400_000 }],
  ])('is recognised by %s', async (_, ours, theirs) => {
    const [prod, other] = [await cluster(ours), await cluster(theirs)];
    const { code, stderr } = await purgeIn(at(prod.url), other.url);
    expect([code, writes(prod), writes(other)]).toEqual([78, [], []]);
    expect(stderr).toContain(`${other.url} (environment RABBITCTL_URL)`);
    expect(stderr).toMatch(new RegExp(`${prod.url} \\(clusters.prod in .*config.toml:4\\)`));
  });

  it('is recognised if the entry has only the port of a broker on this machine', async () => {
    const [prod, other] = [await cluster({ id: 'a' }), await cluster({ id: 'b' })];
    const { code } = await purgeIn(`api.port = ${new URL(prod.url).port}`, other.url);
    expect([code, writes(other)]).toEqual([78, []]);
  });

  it.each([0, 1])('is recognised by a login that side %i refuses', async (side) => {
    const refusing = (index: number) => (index === side ? { 'GET overview': 401 } : {});
    const [prod, other] = [await cluster({}, refusing(0)), await cluster({}, refusing(1))];
    expect([(await purgeIn(at(prod.url), other.url)).code, writes(other)]).toEqual([78, []]);
  });

  it('gives way to the entry if this user may see nothing that tells them apart', async () => {
    const [prod, other] = [await cluster({}), await cluster({})];
    expect([(await purgeIn(at(prod.url), other.url)).code, writes(prod), writes(other)]).toEqual([0, [purge], []]);
  });

  it('is checked when it begins to answer', async () => {
    let asked = 0;
    const booting: Answer = (response) => json(response, { node: 'rabbit@mq1' }, ++asked === 1 ? 502 : 200);
    const [prod, other] = [await cluster({ id: 'a' }), await cluster({ id: 'b' }, { 'GET overview': booting })];
    expect([(await purgeIn(at(prod.url), other.url)).code, writes(other)]).toEqual([78, []]);
  });

  it('stops RABBITCTL_CLUSTER and the arguments of diff-definitions too', async () => {
    const [blue, green] = [await cluster({ id: 'a' }), await cluster({ id: 'b' })];
    const RABBITCTL_CONFIG = configOf({ blue: at(blue.url), green: at(green.url) });
    const env = { ...login, RABBITCTL_CONFIG, RABBITCTL_URL: green.url };
    const purged = await run(['purge_queue', 'orders'], { env: { ...env, RABBITCTL_CLUSTER: 'blue' } });
    expect([purged.code, writes(green)]).toEqual([78, []]);
    expect(await run(['diff-definitions', 'green', 'blue'], { env })).toMatchObject({
      code: 78,
      stderr: expect.stringContaining('does not lead to the cluster blue'),
    });
  });
});

describe('a variable keeps working', () => {
  it('as a tunnel to a member', async () => {
    const [prod, tunnel] = [await cluster({ id: 'a', pid: '7' }), await cluster({ id: 'a', pid: '7' })];
    expect([(await purgeIn(at(prod.url), tunnel.url)).code, writes(prod), writes(tunnel)]).toEqual([0, [], [purge]]);
  });

  it.each([
    ['if the entry has only a login', 'api.username = "ops"'],
    ['if the entry leaves the host open', 'api.url = "http://{host}:1"'],
  ])('%s', async (_, entry) => {
    const tunnel = await cluster({});
    expect([(await purgeIn(entry, tunnel.url)).code, writes(tunnel)]).toEqual([0, [purge]]);
  });

  it('without another request if it repeats an address of the entry', async () => {
    const prod = await cluster({ id: 'a' });
    await purgeIn(at(prod.url), prod.url);
    expect(prod.requests()).not.toContain('GET nodes');
  });
});

it.each([
  ['lists a node of the same name', at(silent)],
  ['lists other nodes', at(silent, 'rabbit@mq7')],
  ['lists no nodes', `api.url = "${silent}"`],
])('refuses a write if the entry cannot be reached and %s, unless --url is given', async (_, entry) => {
  const other = await cluster({});
  const { code, stderr } = await purgeIn(entry, other.url);
  expect([code, writes(other)]).toEqual([78, []]);
  expect(stderr).toContain('cannot confirm that RABBITCTL_URL leads to the cluster prod');
  expect((await purgeIn(entry, other.url, '--url', other.url)).code).toBe(0);
});

it('refuses a read too if only the node names are equal', async () => {
  const env = { ...login, RABBITCTL_CONFIG: configOf({ prod: at(silent) }), RABBITCTL_URL: (await cluster({})).url };
  expect(await run(['-C', 'prod', 'export_definitions', '-'], { env })).toMatchObject({ code: 78, stdout: '' });
});

it('recognises a stopped node only by its machine', () => {
  const stopped = (machine?: string): Identity => ({
    node: 'rabbit@mq1',
    machine,
    processes: new Map([['rabbit@mq1', 'none']]),
  });
  const pairs = [['a', 'a'], ['a', 'b'], []];
  expect(pairs.map(([one, other]) => compareIdentities(stopped(one), stopped(other)))).toEqual([
    'same',
    'unknown',
    'unknown',
  ]);
});

describe('an entry with nodes, whose URL the variable supplies', () => {
  /** Runs the check with a broker behind each URL, and returns what was opened. */
  async function check(url: string, member: Broker, atUsualPort: Broker) {
    const env = { ...login, RABBITCTL_CONFIG: configOf({ prod: 'nodes = ["rabbit@mq1"]' }), RABBITCTL_URL: url };
    const [config, machine] = [await readConfig({}, env), await thisMachine(false)];
    const settings = resolveSettings({ flags: { cluster: 'prod' }, env, config, machine });
    const opened: ApiSettings[] = [];
    const open = (api: ApiSettings) => {
      opened.push(api);
      return openApi({ ...api, url: (api.url === url ? member : atUsualPort).url });
    };
    await guardNamedCluster(settings, settings.detour as Detour, { env, warn: () => {}, openApi: open }, false);
    return opened;
  }

  it('never gets the login without TLS if the variable has TLS', async () => {
    const member = await cluster({ id: 'a', pid: '7' });
    expect((await check('https://mq1:15671', member, member)).map(({ url }) => url)).toEqual(['https://mq1:15671']);
  });

  it('is not mistaken for another broker at the usual port, and waits briefly for that port', async () => {
    const neighbour = await cluster({ id: 'b' }, { 'GET overview': { node: 'other@mq1' } });
    expect(await check('http://mq1:15673', await cluster({ id: 'a' }), neighbour)).toContainEqual(
      expect.objectContaining({ url: 'http://mq1:15672', connectDeadline: 3000 }),
    );
  });
});

it.each([
  [true, false],
  [false, true],
])('RABBITCTL_SSH beside an entry for localhost with tunnel = %s is checked: %s', async (tunnel, isChecked) => {
  const prod = `api = { url = "http://localhost:15672", tunnel = ${tunnel} }`;
  const env = { RABBITCTL_CONFIG: configOf({ prod }), RABBITCTL_SSH: 'mq1' };
  const [config, machine] = [await readConfig({}, env), await thisMachine(false)];
  expect(resolveSettings({ flags: { cluster: 'prod' }, env, config, machine }).detour !== undefined).toBe(isChecked);
});
