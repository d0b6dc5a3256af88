import { expect, it } from 'vitest';
import { type NameSelection, narrowedTo } from '../../src/api/name-filter.ts';
import { listQueues } from '../../src/api/queues.ts';
import { broker } from '../cli/broker.ts';
import { api, json } from './servers.ts';

/** The server has the queues a and b, and its filter gives a, on the first of `pages`. */
async function list(selections: readonly NameSelection[], pages = 1) {
  const [a, b] = [{ name: 'a' }, { name: 'b' }];
  const { url, seen } = await broker({
    'GET queues/v': (response, { query }) => json(response, query.page ? { items: [a], page_count: pages } : [a, b]),
  });
  const queues = await listQueues(narrowedTo(api({ url }), 'queues', selections), 'v', ['name']);
  return { filter: seen[0]?.query.name, names: queues.map(({ name }) => name) };
}

it.each([
  ['^orders$', '^orders$'],
  ['orders\\.eu', 'orders\\.eu'],
  ['^orders.eu$', '^orders'],
  ['^orders?', '^order'],
  ['^orders{0,1}$', '^order'],
  ['^ab\\.*', '^a'],
  ['^ab(?#comment)*', '^a'],
  ['^bestellübersicht$', '^bestell'],
  ['^orders|^mail', undefined],
  ['(?i)orders', undefined],
  ['^(?!amq)', undefined],
  ['^a*', undefined],
  ['', undefined],
])('for the pattern %s, the server filters by %s', async (source, filter) => {
  expect(await list([{ source }])).toMatchObject({ filter });
});

it('filters by all selections or by none', async () => {
  expect(await list(['.|', { source: '^b' }])).toEqual({ filter: undefined, names: ['a', 'b'] });
  expect(await list(['.*', { source: '^b' }])).toEqual({ filter: '^\\.\\*$|^b', names: ['a'] });
});

it('reads the whole list instead of a second page', async () => {
  expect(await list([{ source: '^a' }], 2)).toEqual({ filter: '^a', names: ['a', 'b'] });
});
