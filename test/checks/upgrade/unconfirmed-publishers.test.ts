import { expect, it } from 'vitest';
import { findUnconfirmedPublishers } from '../../../src/checks/upgrade/unconfirmed-publishers.ts';
import { CheckFailed } from '../../../src/errors.ts';
import { fakeApi } from '../../commands/fakes.ts';

/** Two minutes of samples, newest first. */
const stats = (total: (step: number) => number) => ({
  publish_details: {
    samples: Array.from({ length: 25 }, (_, age) => ({ timestamp: 5000 * (24 - age), sample: total(24 - age) })),
  },
});
const steady = stats((step) => 10 * step);
const channel = (user: string, more: object = {}) => ({
  vhost: 'shop',
  user,
  connection_details: { peer_host: '10.0.0.7' },
  confirm: false,
  transactional: false,
  message_stats: steady,
  ...more,
});
const find = (channels: readonly object[], rates = 'basic') =>
  findUnconfirmedPublishers(
    fakeApi({ 'GET overview': { rates_mode: rates, message_stats: steady }, 'GET channels': channels }),
  );

it('names each steady publisher that has neither confirms nor transactions, once', async () => {
  const found = await find([
    channel('logs'),
    channel('logs'),
    channel('shared'),
    channel('shared', { confirm: true, connection_details: { peer_host: '10.0.0.8' } }),
    channel('none', { connection_details: { peer_host: 'undefined' } }),
    channel('confirming', { confirm: true }),
    channel('transactional', { transactional: true }),
    channel('finished', { message_stats: stats((step) => 10 * Math.min(step, 4)) }),
    channel('consumer', { message_stats: undefined }),
  ]);
  expect(found.flatMap(({ objects = [] }) => objects.map(({ name }) => name))).toEqual([
    'user logs from 10.0.0.7 in shop',
    'user shared from 10.0.0.7 in shop',
    'a shovel or federation link in shop',
  ]);
});

it('does not pass without message rates', async () => {
  await expect(find([channel('logs')], 'none')).rejects.toThrow(CheckFailed);
});
