import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { ApiUnavailable } from '../../src/api/errors.ts';
import { type ManagementApi, path } from '../../src/api/management-api.ts';
import { listQueues } from '../../src/api/queues.ts';
import { never, pause } from '../../src/async/clock.ts';
import { askNodes } from '../../src/checks/facts/snapshot.ts';
import { checkReach } from '../../src/checks/nodes/reach.ts';
import { openCluster } from '../../src/cluster/open.ts';
import { parseConfig } from '../../src/config/config-parser.ts';
import { resolveSettings, type WatchRules } from '../../src/config/settings.ts';
import { findSilent, silentBranch } from '../../src/doctor/silent-branch.ts';
import { type CliError, NotFound, TimedOut } from '../../src/errors.ts';
import { itemsByRequest } from '../helpers/items-by-request.ts';
// Loaded on demand, which a fake clock would overtake.
import '../../src/cluster/known-answers.ts';
import '../../src/cluster/tool-call.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const hosts = ['a', 'b', 'c'];

interface World {
  /** These answer nothing. */
  readonly frozen?: readonly string[];
  readonly stopped?: readonly string[];
  /** It answers this client, but no peer. */
  readonly cutOff?: string;
  /** The peers no longer wait for each other. */
  readonly isDropped?: boolean;
  /** The time in ms that a host takes for an answer. */
  readonly takes?: (host: string, target: string) => number;
  readonly node?: string;
  readonly rules?: Partial<WatchRules>;
}

async function open({ frozen = [], stopped = [], cutOff, isDropped = false, takes, node, rules }: World) {
  const seen = { requests: [] as string[], warnings: [] as string[], gaps: [] as CliError[] };
  const answer = async (host: string, method: string, target: string, deadline = 60_000) => {
    seen.requests.push(`${host} ${method} ${target}`);
    if (stopped.includes(host)) throw new ApiUnavailable('refused', 'nothing listens', { reached: false });
    const reaches = (peer: string) =>
      peer === host || ![host, peer].some((one) => [...frozen, ...stopped, cutOff].includes(one));
    const waitsFor = (peer: string) => !isDropped && !stopped.includes(peer) && !reaches(peer);
    const [, called] = /^auth\/attempts\/rabbit%40(.)/.exec(target) ?? [];
    const asked = called ? [called] : /^(nodes|queues|overview|connections)/.test(target) ? hosts : [];
    if (frozen.includes(host) || asked.some(waitsFor)) {
      await pause(deadline);
      throw new TimedOut('no answer in time');
    }
    await pause(takes?.(host, target) ?? 5);
    if (called) return reaches(called) ? [] : 'not_available';
    if (target === 'whoami') return { name: 'ops', tags: ['administrator'] };
    if (target === 'overview') return { node: `rabbit@${host}` };
    if (target === 'nodes') return hosts.map((peer) => ({ name: `rabbit@${peer}`, running: reaches(peer) }));
    if (/^(users|queues|policies)/.test(target)) return [{ name: `from ${host}` }];
    throw new NotFound('Not Found');
  };
  const openApi = ({ url }: { url: string }): ManagementApi => {
    const request: ManagementApi['request'] = (method, target, options) =>
      answer(new URL(url).hostname, method, target, options?.deadline);
    return { url, request, items: itemsByRequest(request), stream: never as never, close: async () => {} };
  };
  const known = Buffer.from(JSON.stringify({ sight: { awaited: [] }, queues: [{ name: 'known' }] })).toString('base64');
  const file = `[clusters.prod]\nnodes = ["rabbit@a", "rabbit@b", "rabbit@c"]\napi = { username = "ops", password = "pw" }`;
  const { config } = await parseConfig(file, 'c.toml');
  const machine = { hostname: 'lap', user: 'me' };
  const report = (gap: CliError) => void seen.gaps.push(gap);
  const cluster = openCluster(resolveSettings({ flags: { cluster: 'prod', node }, env: {}, config, machine }), {
    env: {},
    warn: (line) => seen.warnings.push(line),
    watch: {
      ...({ asksPeers: true, seeksMajority: true, besideSilentPeer: 'known' } as const),
      reportMinority: report,
      reportSilence: report,
      ...rules,
    },
    openApi,
  });
  for (const member of cluster.nodes)
    vi.spyOn(member, 'tool').mockResolvedValue({ stdout: `known ${known}\n`, stderr: '', code: 0, seconds: 0 });
  const users = () => cluster.api.request('GET', path`users`);
  return { ...seen, cluster, users };
}

/** Lets `ms` pass on the fake clock, in which the work must end. */
async function within<T>(ms: number, work: Promise<T>): Promise<T> {
  work.catch(() => {});
  await vi.advanceTimersByTimeAsync(ms);
  return Promise.race([work, vi.advanceTimersByTimeAsync(0).then(() => expect.fail(`no result after ${ms} ms`))]);
}

test.each([
  [true, 1500],
  [false, 3500],
])('a read leaves a frozen node (dropped by its peers: %s) within %i ms', async (isDropped, ms) => {
  const { users, warnings, gaps } = await open({ frozen: ['a'], isDropped });
  expect(await within(ms + 400, users())).toEqual([{ name: 'from b' }]);
  expect([warnings, gaps]).toEqual([['rabbit@a does not answer (no answer in time): using rabbit@b instead'], []]);
});

test.each([
  ['a long list', (_host: string, target: string) => (target.startsWith('queues') ? 50_000 : 5)],
  ['a node that is slow in everything', (host: string) => (host === 'a' ? 8000 : 5)],
  ['a cluster that is slow in everything', () => 6000],
])('%s is asked once, and is whole', async (_name, takes) => {
  const { cluster, requests, warnings, gaps } = await open({ takes });
  expect(await within(55_000, listQueues(cluster.api, '/'))).toEqual([{ name: 'from a' }]);
  expect([requests.filter((one) => one.includes('queues')), warnings, gaps]).toEqual([['a GET queues/%2F'], [], []]);
});

test.each<[World, string]>([
  [{ frozen: ['a'], isDropped: true }, 'b'],
  [{ cutOff: 'a', isDropped: true }, 'b'],
  [{ cutOff: 'a' }, 'b'],
  [{ takes: (host) => (host === 'a' ? 4000 : 5) }, 'a'],
])('with %o, a write goes only to %s', async (world, host) => {
  const { cluster, requests } = await open(world);
  await within(15_000, cluster.api.request('PUT', path`users/new`));
  expect(requests.filter((one) => one.includes('PUT'))).toEqual([`${host} PUT users/new`]);
});

test('a write does not leave the member that its guards have read from', async () => {
  const frozen: string[] = [];
  const { cluster, users, requests } = await open({ frozen });
  await within(100, users());
  frozen.push('a');
  await vi.advanceTimersByTimeAsync(2000);
  await expect(within(15_000, cluster.api.request('PUT', path`users/new`))).rejects.toThrow('rabbit@a');
  expect(requests.filter((one) => one.includes('PUT'))).toEqual([]);
});

test.each([true, false])('a read leaves the minority (dropped: %s)', async (isDropped) => {
  const { users, warnings, gaps } = await open({ cutOff: 'a', isDropped });
  expect(await within(isDropped ? 100 : 5000, users())).toEqual([{ name: 'from b' }]);
  expect([warnings, gaps]).toEqual([
    ['rabbit@a is cut off from the majority of its cluster: using rabbit@b instead'],
    [],
  ]);
});

test.each<World>([
  { cutOff: 'a', isDropped: true, node: 'rabbit@a' },
  { frozen: ['b', 'c'], isDropped: true },
  {
    cutOff: 'a',
    isDropped: true,
    node: 'rabbit@a',
    takes: (_host, target) => (/^(nodes|auth)/.test(target) ? 2500 : 5),
  },
])('the answer of a minority is partial: %o', async (world) => {
  const { users, gaps } = await open(world);
  expect(await within(6000, users())).toEqual([{ name: 'from a' }]);
  expect(gaps).toMatchObject([{ exitCode: 69, message: expect.stringContaining('rabbit@b and rabbit@c may be') }]);
});

test.each<World>([{ stopped: ['b', 'c'] }, { frozen: ['c'] }, { cutOff: 'c' }])(
  'the list of users is whole at once: %o',
  async (world) => {
    const { users, gaps, warnings } = await open(world);
    expect([await within(400, users()), gaps, warnings]).toEqual([[{ name: 'from a' }], [], []]);
  },
);

test('while a list waits for a peer, the other members answer, and the peer is named', async () => {
  const { cluster, gaps } = await open({ frozen: ['c'] });
  expect(await within(4000, listQueues(cluster.api, '/'))).toEqual([{ name: 'known' }]);
  await expect(within(500, cluster.api.request('GET', path`connections`))).rejects.toThrow(gaps[0]?.message);
  expect(gaps[0]).toMatchObject({ exitCode: 69, message: expect.stringMatching(/^rabbit@c hangs or is cut off/) });
});

test('the guard of a write gets no partial list', async () => {
  const { cluster } = await open({ frozen: ['c'], rules: { besideSilentPeer: undefined } });
  await expect(within(61_000, listQueues(cluster.api, '/'))).rejects.toBeInstanceOf(TimedOut);
});

test.each<[World, string, string]>([
  [{ frozen: ['c'] }, 'rabbit@c', 'hangs'],
  [{ frozen: ['a'] }, 'rabbit@a', 'hangs'],
  [{ cutOff: 'c' }, 'rabbit@c', 'is cut off'],
])('health blames only the sick node, before any timeout: %o', async (world, node, state) => {
  const { cluster } = await open(world);
  const nodes = await within(5500, askNodes(cluster.nodes));
  const { found } = checkReach({ nodes } as never, [], new Set());
  expect(found).toMatchObject([{ node, problem: expect.stringMatching(`^${state}`) }]);
});

test('doctor says that a node hangs, and takes no busy node for silent', async () => {
  const silent = await within(5500, findSilent((await open({ frozen: ['c'], isDropped: true })).cluster.nodes));
  expect([...silent.values()].map(silentBranch)).toMatchObject([
    { items: [{ problem: expect.stringMatching(/^the node hangs/) }] },
  ]);
  const busy = await open({ takes: (host) => (host === 'c' ? 3000 : 5) });
  expect(await within(60_000, findSilent(busy.cluster.nodes))).toEqual(new Map());
});
