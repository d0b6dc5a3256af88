import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { countMessages } from '../../src/queues/message-counts.ts';
import { withLiveMirrors, withLiveReplicas } from '../../src/queues/queue-replicas.ts';
import { api } from '../checks/preflight/surveys.ts';

const queue = (type: string, more = {}) => ({ vhost: '/', name: type, type, state: 'running', messages: 0, ...more });
const toolSaying = (stdout: string, code = 0) => ({
  name: 'rabbit@mq1',
  tool: async () => ({ stdout, stderr: '', code, seconds: 0 }),
});
const countsOf = async (queues: readonly object[], request: Parameters<typeof countMessages>[1]) =>
  (await countMessages(api({ queues }, '4.0.5'), request)).map(({ messages }) => messages);

test.each([undefined, toolSaying('', 69), toolSaying('queues_asked\n')])(
  'trusts only the 0 of a running classic queue (%#)',
  async (node) => {
    const queues = [
      queue('classic'),
      queue('classic', { name: 'down', state: 'down' }),
      queue('quorum'),
      queue('stream'),
    ];
    expect(await countsOf(queues, { node })).toEqual([0, undefined, undefined, undefined]);
  },
);

test('without the node tool, takes the count that a quorum queue publishes after the call', async () => {
  const queues = [queue('quorum')];
  const sleep = async () => void queues.splice(0, 1, queue('quorum', { messages: 9 }));
  expect(await countsOf(queues, { node: toolSaying('', 69), sleep })).toEqual([9]);
});

test('finds the answer of a queue with any name', async () => {
  const text = fc.string({ unit: 'grapheme' });
  const property = fc.property(text, text, fc.nat(), async (vhost, name, count) => {
    const node = toolSaying(`queue ${Buffer.from(`${vhost}\0${name}`).toString('base64')} ${count} 1\nqueues_asked\n`);
    expect(await countsOf([queue('quorum', { vhost, name })], { node })).toEqual([count]);
  });
  await fc.assert(property, { seed: 1, numRuns: 50 });
});

test('a queue that does not report its replicas is an error, not a queue without replicas', async () => {
  await expect(withLiveReplicas(toolSaying('queues_asked\n'), [queue('stream')], () => true)).rejects.toThrow(
    /replicas of stream/,
  );
});

test('no mirror counts for a queue that does not report its mirrors', async () => {
  const listed = queue('classic', { node: 'rabbit@mq2', synchronised_slave_nodes: ['rabbit@mq1'] });
  expect(await withLiveMirrors(toolSaying('queues_asked\n'), [listed], () => true)).toEqual([
    { ...listed, slave_nodes: [], synchronised_slave_nodes: [] },
  ]);
});
