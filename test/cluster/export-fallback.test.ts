import { json } from 'node:stream/consumers';
import { expect, test } from 'vitest';
import { ApiUnavailable } from '../../src/api/errors.ts';
import { path } from '../../src/api/management-api.ts';
import { withExportFallback } from '../../src/cluster/export-fallback.ts';
import { fakeApi } from '../commands/fakes.ts';

test('an export without queues is completed when the overview does not tell whether the server omits them', async () => {
  const queues = [{ vhost: '/', name: 'orders' }];
  const server = fakeApi({
    'GET definitions': ['{"queues":[],"bindings":[]}'],
    'GET queues': JSON.stringify(queues),
    'GET bindings': ({ query }: { query: { columns: string } }) => (query.columns.includes('routing_key') ? '[]' : []),
    'GET exchanges': [],
  });
  const api = withExportFallback(server, { nodes: undefined, warn: expect.unreachable });
  expect(await json(api.stream('GET', path`definitions`))).toEqual({ queues, bindings: [] });
});

test.each([
  ['Köln', 'while the cluster is named "Köln"'],
  ['prod', 'truncated'],
])('an export of the cluster %s that breaks off is explained', async (name, message) => {
  const server = fakeApi({
    'GET overview': { rabbitmq_version: '4.4.2', cluster_name: name },
    'GET cluster-name': { name },
    'GET definitions': ['{', new ApiUnavailable('cut', 'truncated', { reached: true })],
    'GET exchanges': [],
  });
  const api = withExportFallback(server, { nodes: undefined, warn: expect.unreachable });
  await expect(json(api.stream('GET', path`definitions`))).rejects.toThrow(message);
});
