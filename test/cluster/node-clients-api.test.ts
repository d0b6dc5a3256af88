import { expect, it } from 'vitest';
import { path } from '../../src/api/management-api.ts';
import { lazyApi } from '../../src/cluster/node-clients.ts';
import { Interrupted } from '../../src/errors.ts';

it('opens no client after close', async () => {
  let opened = 0;
  const api = lazyApi('http://mq1:15672', undefined, async () => {
    opened += 1;
    throw new Error('not to be opened');
  });
  await api.close();
  await expect(api.request('GET', path`overview`)).rejects.toBeInstanceOf(Interrupted);
  await expect(api.items(path`queues`)[Symbol.asyncIterator]().next()).rejects.toBeInstanceOf(Interrupted);
  expect(opened).toBe(0);
});
