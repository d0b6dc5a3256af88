import { expect, it } from 'vitest';
import listChannels from '../../src/commands/list_channels.ts';
import listConnections from '../../src/commands/list_connections.ts';
import listQueues from '../../src/commands/list_queues.ts';
import { administrator, rowsOf, runCommand } from './fakes.ts';

const byStatistics =
  (sampled: readonly object[], current: readonly object[]) =>
  ({ query }: { query: { disable_stats?: true } }) =>
    query.disable_stats ? current : sampled;

it('list_connections says how many connections the statistics lack', async () => {
  const all = [1, 2, 3].map((port) => ({ name: `10.0.0.7:${port} -> 10.0.0.1:5672`, user: 'shop' }));
  const sampled = [{ ...all[0], type: 'network', protocol: 'AMQP 0-9-1' }];
  const answers = { ...administrator, 'GET connections': byStatistics(sampled, all) };
  const { result, notes } = await runCommand(listConnections, { args: { columns: ['user'] }, answers });
  expect(rowsOf(result)).toEqual([['shop']]);
  expect(notes).toEqual([
    expect.stringContaining('lacks 2 connections without statistics: user shop from 10.0.0.7 (2)'),
  ]);
});

it('list_queues takes the members from the record of a queue', async () => {
  const stream = (...members: string[]) => [{ vhost: '/', name: 's', type: 'stream', members }];
  const answers = { 'GET queues/%2F': byStatistics(stream('a', 'deleted'), stream('a')) };
  const { result } = await runCommand(listQueues, { args: { columns: ['members'] }, answers });
  expect(rowsOf(result)).toEqual([[['a']]]);
});

it('a rate is 0 for an idle channel, empty for a new one, and refused if the server keeps none', async () => {
  const channels = [
    { consumer_count: 0, message_stats: { publish_details: { rate: 2.5 } } },
    { consumer_count: 0 },
    {},
  ];
  const list = (mode: string) =>
    runCommand(listChannels, {
      args: { columns: ['publish_rate'] },
      answers: { ...administrator, 'GET overview': { rates_mode: mode }, 'GET channels': channels },
    });
  expect(rowsOf((await list('basic')).result)).toEqual([[2.5], [0], ['']]);
  expect((await list('none')).error?.message).toContain('rates_mode is none');
});
