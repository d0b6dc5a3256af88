import { expect, it } from 'vitest';
import { judgeOwnerless } from '../../../src/checks/queue-health/ownerless-messages.ts';
import { sharedReads } from '../../../src/checks/queue-health/suspects.ts';
import { fakeApi } from '../../commands/fakes.ts';

const channel = (name: string, held: number, more: object = {}) => ({
  ...{ name, vhost: 'shop', consumer_count: 1, messages_unacknowledged: held },
  ...more,
});

async function judge(channels: readonly object[], { rate = 5, amounts = [40, 41, 40] } = {}) {
  const queue = {
    ...{ vhost: 'shop', name: 'work', type: 'quorum', messages_unacknowledged: 40 },
    message_stats: { ack_details: { rate } },
    messages_unacknowledged_details: { samples: amounts.map((sample, at) => ({ sample, timestamp: -5000 * at })) },
    consumer_details: [{ prefetch_count: 40, channel_details: { name: 'a', connection_name: 'worker' } }],
  };
  const api = fakeApi({ 'GET nodes': [], 'GET queues/shop/work': queue, 'GET channels': channels });
  const { found, notChecked } = await judgeOwnerless(sharedReads(api), [queue]);
  expect(notChecked).toEqual([]);
  return found;
}

it('names the queue, the remainder and the likely consumer', async () => {
  expect(await judge([channel('a', 0)])).toMatchObject([
    {
      problem: expect.stringContaining('work in shop (40)'),
      advice: expect.stringContaining('close_connection worker'),
    },
  ]);
});

it.each([
  ['the consumer has them', [channel('a', 40)], {}],
  ['a transaction is open', [channel('a', 0, { acks_uncommitted: 40 })], {}],
  ['another channel has them', [channel('a', 0), channel('b', 40)], {}],
  ['the consumer has no channel', [], {}],
  ['they may be in transit', [channel('a', 0)], { rate: 100 }],
  ['they have not lasted', [channel('a', 0)], { amounts: [40, 40, 0] }],
])('finds nothing if %s', async (_, channels, options) => {
  expect(await judge(channels, options)).toEqual([]);
});
