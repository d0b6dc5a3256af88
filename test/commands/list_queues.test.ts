import { describe, expect, it } from 'vitest';
import { parseJson } from '../../src/api/json.ts';
import listQueues from '../../src/commands/list_queues.ts';
import { NotOverHttp } from '../../src/errors.ts';
import { value } from '../../src/format/result.ts';
import { api, json, serve } from '../api/servers.ts';
import { textOf } from '../format/printing.ts';
import { instanceOf, requests, rowsOf, runCommand } from './fakes.ts';

const route = 'GET queues/%2F';
const classic = { name: 'c', vhost: '/', type: 'classic', messages: 3, node: 'rabbit@mq1' };

describe('list_queues', () => {
  it('lists names and messages without statistics, beside the records of the queues', async () => {
    const args = { columns: ['name', 'messages'] };
    const { seen, result } = await runCommand(listQueues, { args, answers: { [route]: [classic] } });
    expect(seen).toEqual([
      {
        request: route,
        query: { columns: 'vhost,name,type,messages', disable_stats: true, enable_queue_totals: true },
      },
      { request: route, query: { columns: 'vhost,name,type,state', disable_stats: true } },
    ]);
    expect(rowsOf(result)).toEqual([['c', 3]]);
    expect(result).toMatchObject({ columns: ['name', 'messages'], streamed: true });
  });

  it('names alone need no totals, and memory needs statistics', async () => {
    const answers = { [route]: [], 'GET nodes': [{ running: true }] };
    const queries = async (column: string) =>
      (await runCommand(listQueues, { args: { columns: [column] }, answers })).seen
        .filter(({ request }) => request === route)
        .map(({ query }) => query);
    expect(await queries('name')).toEqual([{ columns: 'vhost,name,type', disable_stats: true }]);
    expect(await queries('memory')).toEqual([{ columns: 'vhost,name,type,memory' }]);
  });

  it('falls back to the node tool if the node keeps no statistics', async () => {
    const args = { columns: ['name', 'consumers'] };
    const bare = [{ name: 'c', vhost: '/', type: 'classic' }];
    const given = (off: boolean) => ({ args, answers: { [route]: bare, 'GET overview': { disable_stats: off } } });
    expect((await runCommand(listQueues, given(true))).error).toBeInstanceOf(NotOverHttp);
    // A new queue has no statistics yet.
    const { result } = await runCommand(listQueues, given(false));
    expect(rowsOf(result)).toEqual([['c', '']]);
  });

  it('an MQTT QoS 0 subscription has a type and a number, whatever else is listed', async () => {
    const subscription = { name: 'm', vhost: '/', type: 'rabbit_mqtt_qos0_queue' };
    const args = { columns: ['type', 'messages'] };
    const { result } = await runCommand(listQueues, { args, answers: { [route]: [subscription] } });
    expect(rowsOf(result)).toEqual([['MQTT QoS 0', 0]]);
  });

  it('gets the totals of streams, which the fast request omits, with one more request', async () => {
    const stream = { name: 's', vhost: '/', type: 'stream' };
    const answer = ({ query }: { query: Record<string, unknown> }) =>
      query.disable_stats === true ? [classic, stream] : [classic, { ...stream, messages: 7 }];
    const args = { columns: ['name', 'messages'] };
    const { seen, result } = await runCommand(listQueues, { args, answers: { [route]: answer } });
    expect(requests(seen)).toEqual([route, route, route]);
    expect(rowsOf(result)).toEqual([
      ['c', 3],
      ['s', 7],
    ]);
  });

  it.each(['pid', 'owner_pid', 'slave_pids', 'effective_policy_definition'])(
    '%s comes from the node tool',
    async (column) => {
      const { seen, error } = await runCommand(listQueues, { args: { columns: ['name', column] } });
      expect(error).toBeInstanceOf(NotOverHttp);
      expect(error?.message).toContain(column);
      expect(seen).toEqual([]);
    },
  );

  it('with --api-only a pid is empty, and a note says so', async () => {
    const given = { args: { columns: ['name', 'pid'] }, answers: { [route]: [classic] }, apiOnly: true };
    const { result, notes } = await runCommand(listQueues, given);
    expect(rowsOf(result)).toEqual([['c', '']]);
    expect(notes).toEqual([expect.stringContaining('pid')]);
  });

  it('arguments are text over HTTP, but JSON and Erlang need their types', async () => {
    const given = { args: { columns: ['arguments'] }, answers: { [route]: [classic] } };
    expect((await runCommand(listQueues, given)).error).toBeUndefined();
    expect((await runCommand(listQueues, { ...given, outputFormat: 'json' })).error).toBeInstanceOf(NotOverHttp);
    expect((await runCommand(listQueues, { ...given, outputFormat: 'erlang' })).error).toBeInstanceOf(NotOverHttp);
  });

  it('asks the node tool whether an argument 1.0 is a float or a decimal, and prints 1.0 with --api-only', async () => {
    const queues = parseJson('[{"name":"q","type":"classic","consumer_capacity":1.0,"arguments":{"x":[1.0,1]}}]');
    const given = { args: { columns: ['consumer_capacity', 'arguments'] }, answers: { [route]: queues } };
    expect((await runCommand(listQueues, given)).error).toBeInstanceOf(NotOverHttp);
    const { result = value('nothing') } = await runCommand(listQueues, { ...given, apiOnly: true });
    expect(await textOf(result, 'table')).toBe('consumer_capacity\targuments\n1.0\t[{"x",[1.0,1]}]\n');
    expect(await textOf(result, 'json')).toContain('{"consumer_capacity":1.0,"arguments":{"x":[1.0,1]}}');
    expect(await textOf(result, 'erlang')).toContain('double');
  });

  it('an unknown virtual host is an empty list, as for the node tool', async () => {
    const given = { args: { columns: ['name'] }, answers: { 'GET whoami': { name: 'ops' } } };
    expect(rowsOf((await runCommand(listQueues, given)).result)).toEqual([]);
  });

  it.each<[string, object]>([
    ['RabbitMQ at a wrong path prefix', { error: 'Object Not Found', reason: 'Not Found' }],
    ['a gateway', { message: 'no Route matched with those values' }],
  ])('does not return an empty list when %s answers 404 to everything', async (_, body) => {
    const { port } = await serve((_request, response) => json(response, body, 404));
    const cluster = { api: api({ url: `http://127.0.0.1:${port}/prefix` }) };
    const columns = ['name', 'messages'];
    const running = instanceOf(listQueues, {
      cluster,
      settings: { timeout: {} },
      args: { columns },
      flags: { vhost: '/' },
      outputFormat: 'text',
    }).run();
    await expect(running).rejects.toMatchObject({ why: 'not-management', exitCode: 69 });
  });

  it.each([
    ['--local', { local: true }, ['a']],
    ['--online', { online: true }, ['a']],
    ['--offline', { offline: true }, ['b']],
    ['--online --offline, which is neither', { online: true, offline: true }, ['a', 'b']],
    ['--local --offline: local wins', { local: true, offline: true }, ['a']],
  ])('%s', async (_, flags, names) => {
    const answers = {
      [route]: [
        { name: 'a', type: 'classic', node: 'rabbit@mq1' },
        { name: 'b', type: 'classic', node: 'rabbit@mq2' },
      ],
      'GET nodes': [
        { name: 'rabbit@mq1', running: true },
        { name: 'rabbit@mq2', running: false },
      ],
    };
    const none = { local: false, online: false, offline: false };
    const { result } = await runCommand(listQueues, {
      args: { columns: ['name'] },
      flags: { ...none, ...flags },
      answers,
    });
    expect(rowsOf(result)).toEqual(names.map((name) => [name]));
  });

  it('an unknown column is refused before any connection', () => {
    const check = (columns: readonly string[]) => instanceOf(listQueues, { args: { columns }, flags: {} }).validate();
    expect(() => check(['name', 'mesages'])).toThrow('Info key(s) mesages are not supported');
    expect(() => check(['name', 'messages'])).not.toThrow();
  });
});
