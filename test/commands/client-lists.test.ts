import { describe, expect, it } from 'vitest';
import type { CommandClass } from '../../src/cli/declaration/command.ts';
import listChannels from '../../src/commands/list_channels.ts';
import listConnections from '../../src/commands/list_connections.ts';
import listConsumers from '../../src/commands/list_consumers.ts';
import listQueues from '../../src/commands/list_queues.ts';
import { NotPermitted, TimedOut } from '../../src/errors.ts';
import { administrator, fakeApi, type Given, rowsOf, runCommand } from './fakes.ts';

const byStatistics =
  (sampled: readonly object[], current: readonly object[]) =>
  ({ query }: { query: { disable_stats?: true } }) =>
    query.disable_stats ? current : sampled;

describe('clients without statistics', () => {
  const tracked = [
    '10.0.0.7:1 -> 10.0.0.1:5672',
    '[::1]:2 -> [::1]:5672',
    '10.0.0.7:3 -> 10.0.0.1:1883',
    'Shovel s',
  ].map((name) => ({ name, user: 'shop', vhost: '/', node: 'b' }));
  const sampled = [{ ...tracked[0], type: 'network', protocol: 'AMQP 0-9-1', state: 'running' }];
  const answers = {
    ...administrator,
    'GET connections': byStatistics(sampled, tracked),
    'GET overview': { listeners: [{ node: 'b', protocol: 'mqtt', port: 1883 }] },
    'GET nodes': [{ name: 'a', running: true, mem_used: 1 }, { name: 'b', running: true }, { name: 'c' }],
    ...{ 'GET channels': [], 'GET consumers/%2F': [] },
  };
  const gapsOf = async (command: CommandClass, given: Given = {}) =>
    (await runCommand(command, { args: { columns: ['user'] }, answers, ...given })).gaps.map(({ message }) => message);

  it('keep the rows of their AMQP connections', async () => {
    const args = { columns: ['user', 'peer_host', 'peer_port', 'state', 'client_properties'] };
    const { result, notes, gaps } = await runCommand(listConnections, { args, answers });
    expect([rowsOf(result), notes, gaps]).toEqual([[expect.anything(), ['shop', '::1', 2, '', '']], [], []]);
  });

  it('are a gap if the tracking does not answer, or does not know them either', async () => {
    const connections = ({ query }: { query: { disable_stats?: true } }) =>
      query.disable_stats ? Promise.reject(new TimedOut('no answer')) : sampled;
    expect(await gapsOf(listConnections, { answers: { ...answers, 'GET connections': connections } })).toEqual([
      'this list may lack new connections: no answer',
    ]);
    expect(await gapsOf(listConnections, { rabbitmq: '4.3.6' })).toEqual([
      expect.stringContaining('connections on b,'),
    ]);
  });

  it('are a gap among channels and consumers if their node does not report', async () => {
    const unused = { answers: { ...answers, 'GET connections': [] } };
    expect(await gapsOf(listChannels)).toEqual([expect.stringContaining('may lack channels on b,')]);
    expect(await gapsOf(listChannels, unused)).toEqual([]);
    expect(await gapsOf(listConsumers, unused)).toEqual([expect.stringContaining('may lack consumers on b,')]);
  });
});

it.each([
  [1, 1],
  [30_000, 0],
])('a search for down queues that takes 20 s, among %i queues, leaves %i gaps', async (length, gaps) => {
  const queues = Array.from({ length }, (_, at) => ({ name: `q${at}` }));
  const api = fakeApi({ 'GET queues/%2F': queues, 'GET nodes': new NotPermitted('Not monitor user') });
  const request: typeof api.request = (method, target, options) =>
    (options?.deadline ?? Infinity) < 20_000
      ? Promise.reject(new TimedOut('no answer'))
      : api.request(method, target, options);
  const done = await runCommand(listQueues, { args: { columns: ['name'] }, api: { ...api, request } });
  expect(rowsOf(done.result)).toHaveLength(length);
  expect(done.gaps.map(({ exitCode }) => exitCode)).toEqual(Array(gaps).fill(69));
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
