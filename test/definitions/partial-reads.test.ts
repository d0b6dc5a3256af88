// Commands about a part of the definitions read only that part, and the whole export where nothing else can answer.
import { describe, expect, it } from 'vitest';
import { ApiUnavailable, LoginRefused } from '../../src/api/errors.ts';
import { fetchVhostDocument } from '../../src/definitions/vhost-export.ts';
import { run } from '../cli/world.ts';
import { type Answers, fakeApi, requests, type Seen } from '../commands/fakes.ts';
import { objectsOf, type Size, sizedCluster } from '../surface/sized-cluster.ts';

const small = { vhosts: 3, queues: 4 };
const queue = (vhost: string, name = 'q0') => ({ vhost, name, durable: true, auto_delete: false, arguments: {} });
const oneQueue = { queues: [queue('v0')] };

async function workOf(line: string, file: object, size: Size) {
  const { url, work } = await sizedCluster(objectsOf(size));
  const env = { RABBITCTL_URL: url, RABBITCTL_USERNAME: 'ops', RABBITCTL_PASSWORD: 'secret' };
  const outcome = await run(['--api-only', ...line.split(' ')], { env, input: JSON.stringify(file) });
  const exports = work.requests.filter((request) => request.startsWith('GET definitions'));
  return { ...outcome, requests: work.requests.length, bytes: work.bytes, exports };
}

describe('an import', () => {
  const team = {
    ...oneQueue,
    vhosts: [{ name: 'v0' }],
    permissions: [{ vhost: 'v0', user: 'ops', configure: '.*', write: '.*', read: '.*' }],
  };
  it.each([
    ['-', oneQueue, 40],
    ['- --verify', team, 40],
    ['- -p v0', oneQueue, 40],
    ['- --dry-run', oneQueue, small.queues],
    ['- --dry-run --prune-bindings', { ...oneQueue, bindings: [] }, small.queues],
  ])('%s fetches no more from a larger cluster', async (words, file, queues) => {
    const before = await workOf(`import_definitions ${words}`, file, small);
    expect(before.code, before.stderr).toBe(0);
    expect(await workOf(`import_definitions ${words}`, file, { vhosts: 30, queues })).toEqual(before);
  });

  it('looks for an object that differs in the export of its virtual host', async () => {
    const file = { queues: [{ ...queue('v0'), durable: false }] };
    expect(await workOf('import_definitions -', file, small)).toMatchObject({
      code: 69,
      stderr: expect.stringContaining('queue q0 in v0 already existed and was not changed'),
      exports: ['GET definitions/v0'],
    });
  });

  it('into many virtual hosts reads the whole export once, and counts only within them', async () => {
    const file = { queues: Array.from({ length: 25 }, (_, at) => queue(`v${at}`)) };
    const size = { vhosts: 30, queues: 1 };
    expect(await workOf('import_definitions -', file, size)).toMatchObject({ code: 0, exports: ['GET definitions'] });
    // Each has a policy, an exchange and a binding.
    expect(await workOf('import_definitions - --dry-run', file, size)).toMatchObject({
      stdout: expect.stringContaining('In the virtual hosts of the import, 75 found only in the cluster'),
      exports: ['GET definitions'],
    });
  });
});

describe('the export of one virtual host', () => {
  const inner = { vhost: 'v', name: 'inner', internal: true };
  const read = async (overview: object, more: Answers = {}, vhost = 'v') => {
    const seen: Seen[] = [];
    const answers = {
      'GET overview': overview,
      'GET definitions': [JSON.stringify({ vhosts: [{ name: vhost }] })],
      'GET definitions/v': ['{"metadata":{"tags":["stored"]},"limits":[],"queues":[{"name":"q"}]}'],
      'GET vhosts/v': { description: 'undefined', default_queue_type: 'quorum', metadata: { tags: [] } },
      'GET exchanges/v': [inner],
      'GET vhosts/v/permissions': [{ vhost: 'v', user: 'app' }],
      'GET vhosts/v/topic-permissions': [],
      ...more,
    };
    const document = await fetchVhostDocument(fakeApi(answers, seen), vhost, {});
    return { ...JSON.parse(JSON.stringify(document)), isWhole: requests(seen).includes('GET definitions') };
  };
  const current = { rabbitmq_version: '4.2.5' };

  it.each([
    ['3.12.14', { metadata: {} }, []],
    ['4.2.5', { default_queue_type: 'quorum', metadata: { tags: [], default_queue_type: 'quorum' } }, []],
    ['4.3.6', { metadata: { tags: ['stored'] } }, [inner]],
  ])('has what the export of %s has', async (version, settings, exchanges) => {
    const { vhosts, ...rest } = await read({ rabbitmq_version: version });
    expect(vhosts).toEqual([{ name: 'v', ...settings }]);
    expect(rest.permissions).toEqual([{ vhost: 'v', user: 'app' }]);
    expect(rest).toMatchObject({ rabbit_version: version, queues: [{ vhost: 'v' }], exchanges, isWhole: false });
  });

  it('is cut from the whole export where the server could omit queues, or fails', async () => {
    const crash = new ApiUnavailable('server', 'HTTP 500', { reached: true });
    expect(await read({ ...current, enable_queue_totals: true })).toMatchObject({ isWhole: true });
    expect(await read(current, { 'GET definitions/v': crash })).toMatchObject({ isWhole: true });
    expect(await read(current, {}, 'ü')).toMatchObject({ isWhole: true });
  });

  it('does not try a refused login again', async () => {
    const refused = new LoginRefused('Login failed', { credentialsGiven: true });
    await expect(read(current, { 'GET definitions/v': refused })).rejects.toBe(refused);
  });
});
