import { expect, it, vi } from 'vitest';
import { LoadBudget } from '../../src/amqp/load-budget.ts';

vi.mock('node:timers/promises', () => ({ setTimeout: async () => {} }));

/** A queue of at most 100 bytes. Its statistics show these samples in turn, and then stay at the last. */
function limited(ready: number, ...samples: { messages: number; bytes: number }[]) {
  const queue = { ready };
  const gauges = {
    count: async () => queue.ready,
    sample: async () => (samples.length > 1 ? samples.shift() : samples[0]),
  };
  return { queue, budget: new LoadBudget('q', { maxLength: 50, maxBytes: 100, overflow: 'drop-head' }, gauges) };
}

it('waits for a sample that shows the current count', async () => {
  const { budget } = limited(2, { messages: 1, bytes: 1 }, { messages: 2, bytes: 90 });
  await budget.recount(6);
  expect([budget.take(5), budget.take(4)]).toEqual([false, true]);
});

it('does not estimate its own messages from an older sample', async () => {
  const { budget, queue } = limited(2, { messages: 1, bytes: 1 });
  await budget.recount(90);
  queue.ready++;
  await expect(budget.recount(20)).rejects.toThrow('may exceed its max-length-bytes of 100');
});

it('without statistics, only an empty queue has known room', async () => {
  await expect(limited(0).budget.recount(100)).resolves.toBeUndefined();
  await expect(limited(1).budget.recount(1)).rejects.toThrow('may exceed');
});
