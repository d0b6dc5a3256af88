import type { ServerResponse } from 'node:http';
import { describe, expect, it, vi } from 'vitest';
import { ApiUnavailable } from '../../src/api/errors.ts';
import { path } from '../../src/api/management-api.ts';
import { Retry, reportingTo, retrying } from '../../src/cluster/retry.ts';
import { newestAnswer } from '../api/recordings.ts';
import { json } from '../api/servers.ts';
import { administrator, fakeApi, requests, type Seen } from '../commands/fakes.ts';
import { type Answer, broker, refuse } from './broker.ts';
import { nodeTool } from './own-tool.ts';
import { run, World } from './world.ts';

async function overHttp(answers: Readonly<Record<string, Answer>>, line: string) {
  const node = await broker({ ...(administrator as Record<string, Answer>), ...answers });
  return { ...(await run(['--url', node.url, '--api-only', ...line.split(' ')])), requests: node.requests() };
}

async function byTool(says: Parameters<typeof nodeTool>[1], line: string) {
  const node = await broker();
  await node.stop();
  const tool = nodeTool(node.url, says);
  return { ...(await run(['--config', tool.config, ...line.split(' ')])), calls: tool.calls() };
}

/** How 4.3 refuses a user who has no permissions in the virtual host. */
const closed = (response: ServerResponse) => json(response, newestAnswer('management GET queues/closed'), 404);

const cut = (response: ServerResponse) => response.destroy();

describe('--retry', () => {
  it('repeats a read until it succeeds, and prints it once', async () => {
    const faults = [cut, (response: ServerResponse) => refuse(response, 503)];
    const users = (response: ServerResponse) =>
      (faults.shift() ?? ((ok) => json(ok, [{ name: 'ann', tags: [] }])))(response);
    expect(await overHttp({ 'GET users': users }, 'list_users --retry 1h')).toMatchObject({
      ...{ code: 0, stdout: 'Listing users ...\nuser\ttags\nann\t[]\n' },
      stderr: expect.stringContaining('retrying for up to'),
    });
  });

  it('names the node that answers after its name had to be guessed', async () => {
    const faults = [cut];
    const overview = { node: 'rabbit@mq1', rabbitmq_version: '4.0.5', erlang_version: '27.2', listeners: [] };
    const node = await broker({
      'GET overview': (response: ServerResponse) => (faults.shift() ?? ((ok) => json(ok, overview)))(response),
      ...{ 'GET nodes': [], 'GET feature-flags': [], 'GET health/checks/alarms': { status: 'ok' } },
    });
    const { stdout } = await run(['--url', node.url, '--ssh', 'ops@127.0.0.1:1', 'cluster_status', '--retry', '1h']);
    expect(stdout).toContain('Cluster status of node rabbit@mq1 ...');
  });

  it.each([cut, 503, 500])('never repeats a write that was sent: %s', async (fault) => {
    const ran = await overHttp(
      { 'DELETE policies/%2F/p': fault, 'PUT queues/%2F/q': fault },
      'clear_policy p --retry 1h',
    );
    expect([ran.code, ran.requests.filter((line) => !line.startsWith('GET '))]).toEqual([
      69,
      ['DELETE policies/%2F/p'],
    ]);
    const declared = await overHttp({ 'PUT queues/%2F/q': fault }, 'declare_queue q --retry 1h');
    expect(declared).toMatchObject({ code: 69, requests: ['GET whoami%2F', 'PUT queues/%2F/q'] });
  });

  it('repeats only the unsent write of a command that has written', async () => {
    const retry = new Retry({ duration: 3_600_000, signal: new AbortController().signal, warn: () => {} });
    const seen: Seen[] = [];
    const second = () => {
      if (seen.length === 2) throw new ApiUnavailable('refused', 'nothing listens', { reached: false });
    };
    const api = retrying(retry, reportingTo(retry, fakeApi({ 'PUT a': {}, 'PUT b': second }, seen)));
    await retry.command(() => api.request('PUT', path`a`).then(() => api.request('PUT', path`b`)));
    expect(requests(seen)).toEqual(['PUT a', 'PUT b', 'PUT b']);
  });

  it('does not repeat a refused login, and ends with the last error', async () => {
    expect(await overHttp({ 'GET users': 401 }, 'list_users --retry 1h')).toMatchObject({
      code: 77,
      requests: ['GET users'],
    });
    expect((await overHttp({ 'GET users': 503 }, 'list_users --retry 300ms')).code).toBe(69);
  });

  it('does not wait for HTTP if the node tool answers', async () => {
    expect(await byTool({ stdout: 'ann\n' }, 'list_users --retry 1h')).toMatchObject({ code: 0, stdout: 'ann\n' });
  });

  it('does not repeat a write of the node tool that may have taken effect', async () => {
    const says = { code: 69, stderr: "Error: unable to perform an operation on node 'rabbit@mq1'.\n" };
    const { code, calls } = await byTool(says, '-n rabbit@mq1 reset --retry 1h');
    expect([code, calls.length]).toEqual([69, 1]);
  });

  it('stops at Ctrl-C', async () => {
    const [node, world] = [await broker({ 'GET users': 503 }), new World()];
    const running = world.run(['--url', node.url, '--api-only', 'list_users', '--retry', '1h']);
    await vi.waitUntil(() => world.stderr.includes('retrying'), { timeout: 60_000 });
    world.interrupt();
    expect((await running).code).toBe(130);
  });

  it('is refused by an operation', async () => {
    expect(await overHttp({}, 'rolling-restart --retry 1m')).toMatchObject({ code: 64, requests: [] });
  });
});

describe('--if-exists', () => {
  it.each([
    ['policymaker', [], 404, 77],
    ['policymaker', [{ name: 'v' }], [], 0],
    ['monitoring', [{ name: 'v' }], 404, 77],
    ['monitoring', [{ name: 'v' }], [], 0],
    ['monitoring', [], 404, 0],
  ])('trusts a 404 only if the user would see the object: %s, %j, %j', async (tag, vhosts, policies, code) => {
    const answers = { 'GET whoami': { name: 'ci', tags: [tag] }, 'GET vhosts': vhosts, 'GET policies/v': policies };
    expect((await overHttp(answers, 'clear_policy p -p v --if-exists')).code).toBe(code);
  });

  it.each([
    [401, 77],
    [500, 69],
  ])('does not hide HTTP %i', async (status, code) => {
    const answers = { 'GET nodes': [{ name: 'rabbit@mq1', running: true }], 'DELETE vhosts/v': status };
    expect((await overHttp(answers, 'delete_vhost v --if-exists')).code).toBe(code);
  });

  it('does not take a wrong path prefix for an absent object', async () => {
    expect((await overHttp({ 'GET whoami': 404 }, 'delete_vhost v --if-exists')).code).toBe(69);
  });

  it.each([
    ['delete_queue q', 'Error:\nQueue not found\n'],
    ['delete_queue q', 'Error:\nNo such queue was found\n'],
    ['clear_user_limits u all', 'Error:\n{:no_such_user, "u"}\n'],
    ['clear_permissions u', '{"message":"User u does not exist","node":"rabbit@mq1","result":"error"}\n'],
    ['delete_super_stream s', 'Error:\nstream_not_found\n'],
    ['sole_connection_force_delete c', 'Error:\nCould not find an AMQP 1.0 sole connection lease for the given …\n'],
  ])('accepts the refusal of %s by the node tool: %j', async (line, stderr) => {
    // This tool also fails the question about losses.
    const option = /^(delete_queue|clear_permissions)/.test(line) ? ' --allow-message-loss' : '';
    const ran = await byTool({ code: 69, stderr }, `${line} --if-exists --json${option}`);
    expect(ran).toMatchObject({ code: 0, stdout: '{"node":"rabbit@mq1","result":"ok"}\n' });
  });

  it('passes on any other refusal, whatever the object is called', async () => {
    const stderr = "Error:\nqueue 'not_found' is in use\n";
    const ran = await byTool({ code: 69, stderr }, 'purge_queue not_found --if-exists');
    expect(ran).toMatchObject({ code: 69, stderr: expect.stringContaining(stderr) });
  });
});

describe('--all-vhosts', () => {
  const answers = { 'GET vhosts': [{ name: 'b' }, { name: 'a' }], 'GET vhosts/a/permissions': [{ user: 'ann' }] };

  it('skips a virtual host that was deleted meanwhile, and says so', async () => {
    expect(await overHttp(answers, 'list_permissions --all-vhosts -s')).toMatchObject({
      ...{ code: 0, stdout: 'a\tann\t\t\t\n' },
      stderr: expect.stringContaining('"b" is not listed'),
    });
  });

  it.each([
    ['monitoring', 'has no permissions in virtual host "b"'],
    ['management', 'needs the tag monitoring'],
  ])('prints what a user with the tag %s sees, and fails for the rest', async (tag, reason) => {
    const user = {
      'GET whoami': { name: 'ci', tags: [tag] },
      'GET exchanges': [{ vhost: 'a' }],
      'GET queues/b': closed,
      'GET nodes': [],
    };
    const ask = (list: object[]) =>
      overHttp({ ...answers, ...user, 'GET queues': list }, 'list_queues name --all-vhosts -o json');
    const some = await ask([{ vhost: 'a', name: 'e' }]);
    expect([some.code, JSON.parse(some.stdout)]).toEqual([77, [{ vhost: 'a', name: 'e' }]]);
    expect(Object.values(JSON.parse(some.stderr)).join()).toContain(reason);
    expect(await ask([])).toMatchObject({ code: 77, stdout: '' });
  });

  it('prints the own consumers of a user who has none in another virtual host', async () => {
    const own = {
      'GET whoami': { name: 'ci', tags: ['management'] },
      'GET consumers/a': [{ queue: { name: 'q', vhost: 'a' } }],
      'GET consumers/b': [],
    };
    expect(await overHttp({ ...answers, ...own }, 'list_consumers queue_name --all-vhosts -s')).toMatchObject({
      code: 77,
      stdout: 'a\tq\n',
    });
  });

  it('prints no part of a list that fails', async () => {
    const ran = await overHttp({ ...answers, 'GET vhosts/b/permissions': 500 }, 'list_permissions --all-vhosts');
    expect(ran).toMatchObject({ code: 69, stdout: '' });
  });

  it('refuses -p', async () => {
    expect(await overHttp({}, 'list_queues --all-vhosts -p /')).toMatchObject({ code: 64, requests: [] });
  });
});

it.each(['delete_exchange e', 'delete_binding --source e --destination q'])(
  '%s --idempotently warns about a virtual host that may be closed',
  async (line) => {
    const answers = { 'GET whoami': { name: 'app', tags: ['management'] }, 'GET vhosts': [{ name: 'open' }] };
    expect(await overHttp(answers, `${line} -p open --idempotently`)).toMatchObject({ code: 0, stderr: '' });
    expect(await overHttp(answers, `${line} -p closed --idempotently`)).toMatchObject({
      code: 0,
      stderr: expect.stringContaining('no access to virtual host "closed"'),
    });
  },
);

it('a dry run of a deletion does not answer "ok"', async () => {
  const answers = { 'GET exchanges/shop/e': { name: 'e' } };
  const line = 'delete_exchange e -p shop --dry-run';
  expect(await overHttp(answers, `${line} --json`)).toMatchObject({ code: 0, stdout: '' });
  expect(await overHttp(answers, `${line} -o json`)).toMatchObject({ code: 0, stdout: '' });
});
