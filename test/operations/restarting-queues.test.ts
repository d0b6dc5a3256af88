import { expect, it } from 'vitest';
import type { RequestOptions } from '../../src/api/management-api.ts';
import type { Queue } from '../../src/api/queues.ts';
import type { Cluster } from '../../src/cluster/cluster.ts';
import { deleteShards, readReferences } from '../../src/operations/sharded-queue/topology.ts';
import type { Engine } from '../../src/runs/engine/engine.ts';
import { migrationParameter, parameterValue, temporaryName } from '../../src/runs/migration/plan/record.ts';
import { takeMigrationSurvey } from '../../src/runs/migration/plan/survey.ts';
import { migrationStatus } from '../../src/runs/migration/status.ts';
import { fakeApi } from '../commands/fakes.ts';
import { clusterOf, lockedOut } from '../runs/migration/migration-scene.ts';

/** The list with counts omits a queue while it restarts. */
const restarting =
  (queue: Queue) =>
  ({ query }: RequestOptions) =>
    query?.enable_queue_totals ? [] : [{ vhost: 'shop', ...queue }];

it('status names a holding queue that restarts', async () => {
  const name = temporaryName('orders', 'holding');
  const value = parameterValue(lockedOut({}).run.record, ['rabbit@mq1']);
  const api = fakeApi({
    'GET global-parameters': [{ name: migrationParameter('shop'), value }],
    'GET queues': restarting({ name }),
  });
  const { queues, details } = await migrationStatus({
    api,
    members: async () => [{ name: 'rabbit@mq1' }],
  } as unknown as Cluster);
  expect(queues).toMatchObject([{ queue: 'orders', name, messages: null }]);
  expect(details?.join()).toContain(`an unknown number in ${name}`);
});

it('the survey of a migration reports a restarting queue as down', async () => {
  const scene = lockedOut({ orders: undefined, mail: 0 });
  const { vhosts } = await takeMigrationSurvey(clusterOf(scene), 'shop');
  expect(vhosts[0]?.queues.map(({ name, state }) => [name, state])).toEqual([
    ['orders', 'down'],
    ['mail', undefined],
  ]);
});

it.each([
  [false, 'is no longer known to be empty'],
  [true, 'does not answer'],
])('a restarting shard is not treated as deleted (with messages: %s)', async (withMessages, problem) => {
  const shard = { name: 'q.shard-1', type: 'classic' };
  const engine = {
    cluster: { api: fakeApi({ 'GET queues/shop': restarting(shard) }) },
    plan: { sharded: { vhost: 'shop', name: 'q', shards: [shard] } },
    signal: new AbortController().signal,
  } as unknown as Engine;
  await expect(deleteShards(engine, () => withMessages)).rejects.toThrow(`q.shard-1 ${problem}`);
});

it('a queue that restarts still sends its dead letters to a sharded queue', async () => {
  const api = fakeApi({
    'GET queues/shop': restarting({ name: 'a', arguments: { 'x-dead-letter-exchange': 'q' } }),
    'GET exchanges/shop': [],
    'GET policies/shop': [],
  });
  expect(await readReferences(api, { vhost: 'shop', name: 'q' })).toEqual([
    'queue a has q as its dead-letter exchange',
  ]);
});
