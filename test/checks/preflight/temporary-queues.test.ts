import { expect, test } from 'vitest';
import { temporaryQueues } from '../../../src/checks/preflight/temporary-queues.ts';
import { restart, three } from './surveys.ts';

test('names the queues that end with their clients, durable or not', async () => {
  const queues = [
    { vhost: '/', name: 'orders', durable: true, exclusive: false, auto_delete: false },
    { vhost: '/', name: 'cache', durable: true, auto_delete: true },
    { vhost: '/', name: 'replies', durable: false, exclusive: true },
  ];
  expect(await temporaryQueues(three({}, { queues }), restart())).toMatchObject([
    { level: 'warning', objects: [{ name: 'cache' }, { name: 'replies' }] },
  ]);
  expect(await temporaryQueues(three({}, { queues: queues.slice(0, 1) }), restart())).toEqual([]);
});
