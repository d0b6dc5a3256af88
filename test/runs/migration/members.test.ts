// Real nodes fail in test/upgrade-hosts/node-faults. Here a member fails between two chosen requests.

import { expect, it } from 'vitest';
import { abortInPlace } from '../../../src/runs/migration/abort-in-place.ts';
import { convertInPlace } from '../../../src/runs/migration/in-place.ts';
import { temporaryName } from '../../../src/runs/migration/plan/record.ts';
import { undoAttempt } from '../../../src/runs/migration/reopen.ts';
import { ReplacingBroker } from './migration-broker.ts';

const holding = temporaryName('orders', 'holding');

function changingQuorum() {
  const broker = new ReplacingBroker();
  const { run, answers } = broker.scene;
  broker.queues.set('orders', { messages: 0, type: 'quorum', arguments: {} });
  Object.assign(run.record.queues[0] ?? {}, {
    types: { from: 'quorum', to: 'quorum' },
    arguments: { 'x-queue-type': 'quorum', 'x-message-ttl': 900_000 },
  });
  const peer = { name: 'rabbit@mq2', running: true, partitions: [] as string[] };
  answers.nodes = [{ name: 'rabbit@mq1', running: true }, peer];
  answers['POST queues/shop/orders/get'] = () => [];
  const deletions = () => [...broker.scene.writes.keys()].filter((write) => write.startsWith('DELETE queues'));
  return { broker, peer, deletions, ...broker.scene };
}

it.each([
  [{ running: false }, 'lacks rabbit@mq2'],
  [{ partitions: ['rabbit@mq1'] }, 'a partition has split'],
])('a member with %j stops a resumed run before any deletion, and clients get in', async (fault, problem) => {
  const { broker, run, peer, deletions } = changingQuorum();
  Object.assign(peer, fault);
  const pause = await undoAttempt(run, await convertInPlace(run).catch((error) => error));
  expect([pause.message, deletions(), broker.areClientsIn]).toEqual([expect.stringContaining(problem), [], true]);
  Object.assign(peer, { running: true, partitions: [] });
  await convertInPlace(run);
  expect(broker.queues.get('orders')).toMatchObject({ messages: 5, arguments: { 'x-message-ttl': 900_000 } });
});

it('deletes nothing while the members are unknown', async () => {
  const { run, answers, deletions } = changingQuorum();
  answers.nodes = [];
  await expect(convertInPlace(run)).rejects.toThrow('does not show which nodes are running');
  expect(deletions()).toEqual([]);
});

it('keeps the name of a quorum queue free until a member that missed its deletion is back', async () => {
  const { broker, run, peer, answers } = changingQuorum();
  answers['DELETE queues/shop/orders'] = () => Object.assign(peer, { running: false });
  await expect(convertInPlace(run)).rejects.toThrow('lacks rabbit@mq2');
  expect([broker.queues.has('orders'), broker.areClientsIn]).toEqual([false, false]);

  await run.save({ aborting: true });
  await expect(abortInPlace(run)).rejects.toThrow('these queues are unavailable: orders');
  expect(broker.queues.get('orders')).toMatchObject({ type: 'classic', arguments: { 'x-max-length': 0 } });
  expect([broker.queues.get(holding)?.messages, broker.areClientsIn]).toEqual([5, true]);

  const limits: unknown[] = [];
  answers['DELETE queues/shop/orders'] = () => limits.push(broker.limit);
  peer.running = true;
  await abortInPlace(run);
  expect(broker.queues.get('orders')).toMatchObject({ type: 'quorum', messages: 5 });
  // The second deletion is that of the queue on every member.
  expect([limits, broker.areClientsIn]).toEqual([[0, 0], true]);
});

it('--allow-shortfall accepts only the shortfall that a pause has named', async () => {
  const { broker, run } = changingQuorum();
  Object.assign(run.engine.plan.options, { overrides: ['shortfall'] });
  Object.assign(broker.queues.get(holding) ?? {}, { messages: 4 });
  await expect(convertInPlace(run)).rejects.toThrow(
    'fewer messages are in the holding queues than were counted before the move: orders (5 before',
  );
  broker.duplicates = -1;
  await expect(convertInPlace(run)).rejects.toThrow(
    'fewer messages arrived in the new queues than were in the holding queues: orders (4 before',
  );
  expect(broker.areClientsIn).toBe(true);
  expect((await convertInPlace(run)).hint).toContain('3 messages expired or went missing');
});

it.each([
  ['7 11', true],
  ['7 10', false],
  ['8 11', false],
])(
  'the brokers and their expiries go from "7 10" to "%s", which explains one missing message: %s',
  async (line, explains) => {
    const { broker, run } = changingQuorum();
    run.expiries = { brokers: '7', messages: 10 };
    const tool = async () => ({ code: 0, stdout: `line ${line}\n`, stderr: '' });
    Object.assign(run.engine.cluster, { members: async () => [{ name: 'rabbit@mq1', tool }] });
    Object.assign(broker.queues.get(holding) ?? {}, { messages: 4 });
    const end = await convertInPlace(run).catch((error) => error);
    expect(end.message).toMatch(explains ? /^converted/ : /^fewer messages are in the holding queues/);
  },
);
