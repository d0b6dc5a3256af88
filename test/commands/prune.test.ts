import { expect, it } from 'vitest';
import { run } from '../cli/world.ts';
import { objectsOf, sizedCluster } from '../surface/sized-cluster.ts';

// test/hosts/losses/prune.test.ts has the same on real nodes. This API accepts every write, and stores none.

const base = objectsOf({ vhosts: 2, queues: 1 });
const [node = {}] = base.nodes ?? [];
const [queue = {}] = base.queues ?? [];

async function prune(changes: typeof base, file: object = {}) {
  const { url, work } = await sizedCluster({ ...base, ...changes });
  const env = { RABBITCTL_URL: url, RABBITCTL_USERNAME: 'ops', RABBITCTL_PASSWORD: 'secret' };
  const input = JSON.stringify({ rabbitmq_definition_format: 'single_virtual_host', queues: [], ...file });
  const { code, stderr } = await run('import_definitions -p v0 --prune --yes --api-only'.split(' '), { env, input });
  return { code, stderr, deleted: work.requests.filter((one) => one.startsWith('DELETE')) };
}

it('lets the broker check a classic queue too, and notices one that has stayed', async () => {
  expect(await prune({})).toEqual({
    code: 69,
    stderr: expect.stringContaining('the server did not delete it'),
    deleted: ['DELETE queues/v0/q0?if-empty=true&if-unused=true'],
  });
});

it.each([
  ['rabbit@far is down', { nodes: [node, { name: 'rabbit@far', running: false }] }],
  ['"q0" is down', { queues: [{ ...queue, state: 'down' }] }],
  ['lost the majority', { queues: [{ ...queue, type: 'quorum', state: 'minority' }] }],
  ['no current count', { queues: [{ ...queue, type: 'quorum' }] }],
  ['no current count', { queues: [{ ...queue, type: 'stream' }] }],
  ['has 1 message', { queues: [{ ...queue, messages: 1, messages_unacknowledged: 1 }] }],
  ['a migration is under way', { queues: [queue, { ...queue, name: 'rabbitctl-migrate.holding.q0' }] }],
])('deletes no queue without a proof: %s (%#)', async (reason, changes) => {
  expect(await prune(changes)).toEqual({ code: 69, stderr: expect.stringContaining(reason), deleted: [] });
});

it('prunes nothing if the server has skipped an object of the file', async () => {
  expect(await prune({}, { queues: [{ name: 'new', durable: true }] })).toEqual({
    code: 69,
    stderr: expect.stringContaining('missing after the import'),
    deleted: [],
  });
});
