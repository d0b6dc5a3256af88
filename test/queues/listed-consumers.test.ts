import { expect, it, vi } from 'vitest';
import { Unavailable } from '../../src/errors.ts';
import { countConsumers } from '../../src/queues/listed-consumers.ts';
import { api } from '../checks/preflight/surveys.ts';

const named = { queue: { vhost: '/', name: 'q' }, channel_details: { connection_name: 'client' } };
const unnamed = { queue: named.queue, channel_details: {} };

const answering = (line: string) => async () => ({
  code: 0,
  stdout: `${line}\nqueues_asked\n`,
  stderr: '',
  seconds: 0,
});
const counting = (count: number) => answering(`queue ${btoa('/\0q')} ${count}`);
const unreachable = () => Promise.reject(new Unavailable('no SSH'));

it.each([
  ['all have left', [unnamed, unnamed], counting(0), undefined],
  ['one has left, beside one with a client', [named, unnamed], counting(1), 1],
  ['one has left, beside a new one', [named, unnamed, unnamed], counting(2), 2],
  ['the list lags behind the queue', [named, named, unnamed], counting(1), 2],
  ['the queue gives no answer', [named, unnamed], answering(''), 2],
  ['no node can be asked', [named, unnamed], unreachable, 2],
  ['all have a client, without a question', [named], expect.unreachable, 1],
])('counts the consumers if %s', async (_, listed, tool, count) => {
  const source = {
    api: api({ consumers: listed.map((one) => ({ ...one })) }, '4.3.6'),
    answering: async () => ({ name: 'rabbit@mq1', tool }),
  };
  expect((await countConsumers(source))['/\0q']).toBe(count);
});

it('does not try a failed login again', async () => {
  const node = { name: 'rabbit@mq1', tool: vi.fn(unreachable) };
  const source = { api: api({ consumers: [unnamed] }, '4.3.6'), answering: async () => node };
  await countConsumers(source);
  await countConsumers(source);
  expect(node.tool).toHaveBeenCalledOnce();
});
