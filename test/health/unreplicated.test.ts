import { expect, it } from 'vitest';
import type { Queue } from '../../src/api/queues.ts';
import type { HealthReport } from '../../src/health/report.ts';
import { unreplicatedWatcher } from '../../src/health/unreplicated.ts';

const converted = { vhost: 'shop', name: 'orders', type: 'quorum', policy: 'ha-all-quorum' };
const later = { vhost: 'shop', name: 'refunds', type: 'classic', durable: true };

function notesFor(queues: readonly Queue[], { nodes = 3, skip = [] as string[] } = {}) {
  const watcher = unreplicatedWatcher();
  for (const queue of queues) watcher.visit(queue);
  return watcher.addNote({ nodes: Array(nodes).fill({}) } as unknown as HealthReport, skip).notes;
}

it('names a later queue of a converted virtual host, with the command', () => {
  expect(notesFor([later, converted])).toMatchObject([
    {
      problem: expect.stringMatching(/: refunds in shop$/),
      advice: expect.stringContaining('rabbitctl change-queue -p shop --queue-type quorum run refunds'),
    },
  ]);
});

it.each<Queue>([
  { vhost: 'other' },
  { durable: false },
  { auto_delete: true },
  { arguments: { 'x-expires': 9000 } },
  { name: 'mqtt-subscription-a' },
  { slave_nodes: ['rabbit@mq2'] },
])('omits a queue with %j', (difference) => {
  expect(notesFor([converted, { ...later, ...difference }])).toBeUndefined();
});

it.each([{ nodes: 1 }, { skip: ['unreplicated'] }])('has no note with %j', (options) => {
  expect(notesFor([converted, later], options)).toBeUndefined();
});
