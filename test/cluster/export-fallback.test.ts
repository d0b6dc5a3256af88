import { json } from 'node:stream/consumers';
import { expect, test } from 'vitest';
import { path } from '../../src/api/management-api.js';
import { withExportFallback } from '../../src/cluster/export-fallback.js';
import { fakeApi } from '../commands/fakes.js';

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
