import { expect, it } from 'vitest';
import type { Engine } from '../../../src/runs/engine/engine.ts';
import { refuseAutoDeleteLoss } from '../../../src/runs/vhosts/auto-delete-queues.ts';
import { fakeApi, type Seen } from '../../commands/fakes.ts';

const usual = { counts: [50], consumers: 1, rate: 0, exclusive: false, statistics: true, plan: {} };

/** `counts` are the live counts of one auto-delete queue; the last one stays. */
function lockOut(given: Partial<typeof usual> = {}) {
  const { counts, consumers, rate, exclusive, statistics, plan } = { ...usual, ...given };
  const left = [...counts];
  const next = () => (left.length > 1 ? left.shift() : left[0]);
  const queue = { name: 'reports', auto_delete: true, exclusive, message_stats: { ack_details: { rate } } };
  const api = fakeApi({
    'GET overview': { disable_stats: !statistics },
    'GET consumers/shop': Array(consumers).fill({ queue }),
    'GET queues/shop': ({ query }: Seen) => [{ ...queue, messages: query?.enable_queue_totals ? next() : 0 }],
  });
  const engine = { cluster: { api }, plan: { options: { overrides: [] }, ...plan }, clock: { sleep: async () => {} } };
  return refuseAutoDeleteLoss(engine as unknown as Engine, 'shop');
}

it.each([{}, { rate: 1 }, { statistics: false, consumers: 0 }])('refuses to delete a backlog: %j', async (given) => {
  await expect(lockOut(given)).rejects.toThrow('auto-delete queues with their backlog: reports (50 messages)');
});

it.each([
  { counts: [5, 3, 0] },
  { counts: [2], consumers: 2 },
  { rate: 40 },
  { consumers: 0 },
  { exclusive: true },
  { plan: { options: { overrides: ['message-loss'] } } },
])('goes on: %j', async (given) => {
  await expect(lockOut(given)).resolves.toBeUndefined();
});

it('goes on with the findings that resume --accept has stored', async () => {
  const accepted = await lockOut().catch((error) => error.accept.findings);
  await expect(lockOut({ counts: [60], plan: { accepted } })).resolves.toBeUndefined();
});
