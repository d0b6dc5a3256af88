import { expect, test } from 'vitest';
import type { Queue } from '../../../src/api/queues.ts';
import { mirrorSync } from '../../../src/checks/preflight/cluster-health.ts';
import type { RunOptions } from '../../../src/cluster/stored-runs/run-options.ts';
import { restart, three, verdictLines } from './surveys.ts';

const everywhere = {
  ...{ vhost: '/', type: 'classic', node: 'rabbit@mq1', slave_nodes: ['rabbit@mq2', 'rabbit@mq3'], messages: 9 },
};
const found = async (queues: readonly Queue[], more: Partial<RunOptions> = {}, version = '3.12.14') =>
  verdictLines(await mirrorSync(three({ version }, { queues }), restart(more)));
const fine = ['ok: no mirrors have to be synchronised by hand'];

test('lists manually synchronised queues with message counts, largest first', async () => {
  const queues = [
    { ...everywhere, name: 'few' },
    { ...everywhere, name: 'many', vhost: '/shop', messages: 120_000 },
  ];
  const [waits = ''] = await found(queues);
  expect(waits).toMatch(/^warning: .*many in \/shop \(120000 messages\), few \(9 messages\)/);
  expect(waits).toMatch(/pauses if that takes more than 1800 s.*--sync-mirrors/);
  const [blocks = ''] = await found(queues, { syncMirrors: true });
  expect(blocks).toMatch(/^warning: the run synchronises .*each queue is blocked meanwhile.*many in \/shop/);
});

test.each<[string, Queue]>([
  ['filled by itself', { ...everywhere, effective_policy_definition: { 'ha-sync-mode': 'automatic' } }],
  ['empty', { ...everywhere, messages: 0 }],
  ['without mirrors', { ...everywhere, slave_nodes: undefined }],
  ['a quorum queue', { vhost: '/', type: 'quorum', node: 'rabbit@mq1', messages: 9 }],
])('ignores a queue that is %s', async (_, queue) => {
  expect(await found([{ ...queue, name: 'q' }])).toEqual(fine);
});

test('a queue keeps a mirror when enough of its nodes have no turn', async () => {
  const queue = { ...everywhere, name: 'q' };
  expect(await found([queue], { nodes: ['rabbit@mq1'] })).toEqual(fine);
  expect(await found([queue], { nodes: ['rabbit@mq1', 'rabbit@mq2'] })).toEqual([expect.stringMatching(/^warning/)]);
  const pair = { ...queue, slave_nodes: ['rabbit@mq2'] };
  expect(await found([pair], { nodes: ['rabbit@mq2'] })).toEqual([expect.stringMatching(/^warning/)]);
});

test('there are no mirrors from 4.0 on', async () => {
  expect(await found([{ ...everywhere, name: 'q' }], {}, '4.0.5')).toEqual([]);
});
