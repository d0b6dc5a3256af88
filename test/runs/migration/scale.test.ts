import { expect, it } from 'vitest';
import { DataError } from '../../../src/errors.ts';
import { moveToHolding } from '../../../src/runs/migration/holding.ts';
import { type Migration, temporaryName } from '../../../src/runs/migration/plan/record.ts';
import { disconnect } from '../../../src/runs/vhosts/connections.ts';
import { lockedOut } from './migration-scene.ts';

/** Queues whose entrances are prepared, on a broker that counts what their move costs. */
function manyQueues(count: number, { messages = 1, size = 100, shovelLimit = Number.POSITIVE_INFINITY } = {}) {
  const names = Array.from({ length: count }, (_, index) => `q${index}`);
  const counts = Object.fromEntries(names.map((name) => [name, messages]));
  const queues = names.map((name) => ({
    name,
    before: {},
    messages,
    bytes: messages * size,
  })) as unknown as Migration['queues'];
  const { run, answers, writes } = lockedOut(counts, { queues });
  const bindings = names.map((name) => ({
    source: temporaryName(name, 'out'),
    destination: temporaryName(name, 'holding'),
    destination_type: 'queue',
  }));
  answers['bindings/shop'] = bindings;
  for (const name of names) answers[`queues/shop/${name}`] = () => ({ name, messages: counts[name] });
  const cost = { requests: 0, rows: 0, shovels: 0, mostShovels: 0 };
  const shovels = new Set<string>();
  const { request: answer } = run.api;
  const request: typeof answer = async (method, path, options) => {
    if (path.startsWith('parameters/shovel')) {
      if (method === 'PUT' && cost.shovels >= shovelLimit) throw new DataError('component shovel is limited');
      shovels[method === 'PUT' ? 'add' : 'delete'](path);
      cost.shovels = shovels.size;
      cost.mostShovels = Math.max(cost.mostShovels, cost.shovels);
    }
    const found = await answer(method, path, options);
    cost.requests += 1;
    if (path.startsWith('queues/')) cost.rows += [found].flat().length;
    return found;
  };
  async function* items(...[path, options]: Parameters<typeof run.api.items>) {
    yield await request('GET', path, options);
  }
  Object.assign(run, { version: '4.0.5', api: { request, items } });
  const move = async () => {
    await moveToHolding(run, queues);
    expect([new Set(Object.values(counts)), cost.shovels]).toEqual([new Set([0]), 0]);
    return cost;
  };
  return { move, answers, writes, bindings };
}

it.each([
  [200, 1],
  [70, 5000],
])('ten times %i queues of %i messages cost about ten times as much', async (count, messages) => {
  const [small, large] = [
    await manyQueues(count, { messages }).move(),
    await manyQueues(10 * count, { messages }).move(),
  ];
  expect(large.rows).toBeLessThanOrEqual(10 * small.rows);
  expect(large.requests).toBeLessThan(15 * small.requests);
});

it.each([
  [{}, 64],
  [{ messages: 5000 }, 4],
  [{ size: 20 * 2 ** 20 }, 4],
  [{ shovelLimit: 10 }, 10],
])('with %j, at most %i shovels run', async (options, most) => {
  expect((await manyQueues(100, options).move()).mostShovels).toBe(most);
});

it('leaves the connections of a limited virtual host to its clients', async () => {
  const { move, answers } = manyQueues(20);
  answers['vhost-limits'] = [{ vhost: 'shop', value: { 'max-connections': 50 } }];
  expect((await move()).mostShovels).toBe(4);
});

it('starts no shovel into a prepared entrance that has lost its binding', async () => {
  const { move, answers, writes, bindings } = manyQueues(20);
  const lost = bindings.pop();
  answers[`bindings/shop/e/${lost?.source}/q/${lost?.destination}`] = [];
  await expect(move()).rejects.toThrow('did not get its binding');
  expect(writes.has(`PUT parameters/shovel/shop/${lost?.source}`)).toBe(false);
});

it.each([
  ['only here', [], [], 1],
  ['with a permission elsewhere', [{ vhost: 'other' }], [], 100],
  ['with a connection elsewhere', [], [{ name: 'far', user: 'app', vhost: 'other' }], 100],
])('waits beyond the time limit while the connections of a user %s go', async (_, permissions, others, requests) => {
  const { run, answers, writes } = lockedOut({});
  const open = Array.from({ length: 101 }, (_, index) => ({ name: `c${index}`, user: 'app', vhost: 'shop' }));
  answers['users/app/permissions'] = permissions;
  answers['connections/username/app'] = () => [...open, ...others];
  answers.connections = async () => {
    await run.engine.clock.sleep(10_000);
    open.pop();
    return [...open, ...others];
  };
  await disconnect(run, 'shop', () => true);
  expect(writes.size).toBe(requests);
});
