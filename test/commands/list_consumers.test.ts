import { expect, it } from 'vitest';
import { ApiUnavailable } from '../../src/api/errors.ts';
import { parseJson } from '../../src/api/json.ts';
import listConsumers from '../../src/commands/list_consumers.ts';
import { NotOverHttp } from '../../src/errors.ts';
import { value } from '../../src/format/result.ts';
import { textOf } from '../format/printing.ts';
import { administrator, rowsOf, runCommand } from './fakes.ts';

const consumer = { queue: { name: 'q', vhost: '/' }, consumer_tag: 'ctag1', ack_required: true, prefetch_count: 10 };
const answers = { ...administrator, 'GET consumers/%2F': [consumer] };
const defaults = listConsumers.args?.columns.default ?? [];

it('the default columns hold a pid: the node tool answers', async () => {
  expect(defaults).toContain('channel_pid');
  const { seen, error } = await runCommand(listConsumers, { args: { columns: defaults }, answers });
  expect(error).toBeInstanceOf(NotOverHttp);
  expect(seen).toEqual([]);
});

it('uses HTTP if no column holds a pid', async () => {
  const args = { columns: ['queue_name', 'consumer_tag', 'ack_required', 'prefetch_count', 'active'] };
  expect(rowsOf((await runCommand(listConsumers, { args, answers })).result)).toEqual([['q', 'ctag1', true, 10, '']]);
});

it('with --api-only the pid is empty, and a note says so', async () => {
  const args = { columns: ['queue_name', 'channel_pid'] };
  const { result, notes } = await runCommand(listConsumers, { args, answers, apiOnly: true });
  expect(rowsOf(result)).toEqual([['q', '']]);
  expect(notes).toHaveLength(1);
});

it('an unknown virtual host gives an empty list', async () => {
  const given = { args: { columns: ['queue_name'] }, answers: administrator };
  expect(rowsOf((await runCommand(listConsumers, given)).result)).toEqual([]);
});

it('a user who sees only its own consumers is not told that there are none', async () => {
  const answers = { 'GET whoami': { name: 'app', tags: ['management'] }, 'GET consumers/%2F': [] };
  const { error } = await runCommand(listConsumers, { args: { columns: ['queue_name'] }, answers });
  expect(error).toMatchObject({ exitCode: 77, tag: 'monitoring' });
});

it('fails if the address answers 404 to everything', async () => {
  const wrong = new ApiUnavailable('not-management', 'no API here', { reached: true });
  const given = { args: { columns: ['queue_name'] }, answers: { 'GET whoami': wrong } };
  expect((await runCommand(listConsumers, given)).error).toBe(wrong);
});

it('asks the node tool whether an argument 1.0 is a float or a decimal, and prints 1.0 with --api-only', async () => {
  const consumers = parseJson('[{"queue":{"name":"q"},"consumer_tag":"t","arguments":{"x-rate":1.0}}]');
  const given = {
    args: { columns: ['consumer_tag', 'arguments'] },
    answers: { ...answers, 'GET consumers/%2F': consumers },
  };
  expect((await runCommand(listConsumers, given)).error).toBeInstanceOf(NotOverHttp);
  const { result = value('nothing') } = await runCommand(listConsumers, { ...given, apiOnly: true });
  expect(await textOf(result, 'table')).toContain('t\t[{"x-rate",1.0}]\n');
});

it('names the client, also if its connection has no name or is not listed yet', async () => {
  const on = (name: string) => ({ ...consumer, channel_details: { connection_name: name, user: 'shop' } });
  const given = {
    args: { columns: ['user', 'connection_name', 'conn_name'] },
    answers: {
      ...answers,
      'GET consumers/%2F': [on('a'), on('b'), on('c')],
      'GET connections': [{ name: 'a', client_properties: { connection_name: 'billing' } }, { name: 'b' }],
    },
  };
  expect(rowsOf((await runCommand(listConsumers, given)).result)).toEqual([
    ['shop', 'billing', 'a'],
    ['shop', '', 'b'],
    ['shop', '', 'c'],
  ]);
});
