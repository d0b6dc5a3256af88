import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { queueSubjects } from '../../src/checks/finding.ts';
import { joinQueues } from '../../src/checks/queue-list.ts';
import { seeded, textOf } from '../helpers/properties.ts';

const named = (names: readonly string[], facts = {}) => names.map((name) => ({ vhost: 'shop', name, ...facts }));

it('names lasting queues first, also from the subjects of a finding', () => {
  const delays = Array.from({ length: 40 }, (_, index) => `delay.${124_344 + index}.machinery.task`);
  const queues = [
    ...named(delays, { arguments: { 'x-expires': 1000 } }),
    ...named(['replies'], { exclusive: true }),
    ...named(['orders.new', 'orders.wait']),
  ];
  const text = 'orders.new in shop, orders.wait in shop, replies in shop, delay.*.machinery.task in shop (40 queues)';
  expect(joinQueues(queues)).toBe(text);
  expect(joinQueues(queueSubjects(queues))).toBe(text);
  expect(joinQueues(queues, 2)).toBe('orders.new in shop, orders.wait in shop and 41 more');
});

it.each([
  ['MOL.*', ['MOL.PING.api-25519', 'MOL.INFO.api-25519', 'MOL.PING.worker-25520']],
  ['amq.gen-*', ['amq.gen-JzTYxBRgKO', 'amq.gen-x_bQw', 'amq.gen-Lm-aa']],
  ['*.reply', ['a1b2c3d4-e5f6.reply', '0fe1a2b3-aa11.reply', 'bb1cc2dd-9f9f.reply']],
])('names the family %s once', (pattern, names) => {
  expect(joinQueues(named(names))).toBe(`${pattern} in shop (3 queues)`);
});

it('keeps chosen names, and the families of different virtual hosts, apart', () => {
  expect(joinQueues(['q.1', 'q.2', 'q.v3'].map((name) => ({ name })))).toBe('q.1, q.2, q.v3');
  const queues = ['a', 'b', 'c'].map((vhost) => ({ vhost, name: 'job.1000' }));
  expect(joinQueues(queues)).toBe('job.1000 in a, job.1000 in b, job.1000 in c');
});

it('accounts for every queue', async () => {
  const names = fc.uniqueArray(textOf(['a', 'b', '.', '-', '123', '456', 'é'], 5, 1), { minLength: 1, maxLength: 40 });
  const property = fc.property(names, (all) => {
    const [shown = '', more = 0] = joinQueues(all.map((name) => ({ name }))).split(/ and (\d+) more/);
    const counts = shown.split(', ').map((entry) => Number(/\((\d+) queues\)/.exec(entry)?.[1] ?? 1));
    expect(counts.reduce((sum, count) => sum + count, Number(more))).toBe(all.length);
  });
  await fc.assert(property, seeded(300));
});
