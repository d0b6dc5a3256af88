import { describe, expect, it } from 'vitest';
import { path } from '../../../src/api/management-api.ts';
import { DataError } from '../../../src/errors.ts';
import { abortInPlace, abortLines } from '../../../src/runs/migration/abort-in-place.ts';
import { endShovels } from '../../../src/runs/migration/end-shovels.ts';
import { convertInPlace } from '../../../src/runs/migration/in-place.ts';
import { temporaryName } from '../../../src/runs/migration/plan/record.ts';
import { ReplacingBroker } from './migration-broker.ts';
import { unkeyed } from './migration-scene.ts';

async function killedAt(request: RegExp, tool: ReplacingBroker['tool'] = 'elects') {
  const broker = Object.assign(new ReplacingBroker(), { diesAt: request, tool });
  await expect(convertInPlace(broker.scene.run)).rejects.toThrow('killed');
  return { broker, ...broker.scene };
}

const standing = ({ queues }: ReplacingBroker) =>
  [...queues].map(([name, { messages, lacksLeader }]) => `${name} ${lacksLeader ? 'no leader' : messages}`).toSorted();

describe.each(['elects', 'cannot elect', 'missing'] as const)('with a node tool that %s', (tool) => {
  describe.each(['orders', 'mail'])('after a kill in the declaration of %s', (name) => {
    it.each([convertInPlace, abortInPlace])('%o returns every message, and lets clients in', async (end) => {
      const { broker, run } = await killedAt(new RegExp(`^PUT queues/shop/${name}`), tool);
      expect(standing(broker)).toContain(`${name} no leader`);
      await end(run);
      expect([standing(broker), broker.areClientsIn]).toEqual([['mail 5', 'orders 5'], true]);
    });
  });
});

it.each([
  ['cannot elect', 'have no leader'],
  ['missing', 'messages do not leave'],
] as const)('an abort keeps a used queue without a leader, and lets clients in (tool: %s)', async (tool, reason) => {
  const { broker, run } = await killedAt(/^PUT parameters\/shovel/, tool);
  const orders = Object.assign(broker.queues.get('orders') ?? {}, { lacksLeader: true, messages: 0 });
  Object.assign(broker.queues.get(temporaryName('orders', 'holding')) ?? {}, { messages: 5 });
  broker.shovels.clear();
  await expect(abortInPlace(run)).rejects.toThrow(reason);
  expect(broker.queues.get('orders')).toBe(orders);
  expect([broker.queues.get('mail')?.messages, broker.areClientsIn]).toEqual([5, true]);
  if (tool === 'missing') expect(JSON.stringify(broker.events)).toContain('clear_parameter');
});

it('an abort keeps clients out while a queue is missing', async () => {
  const { broker, run, answers } = await killedAt(/^DELETE queues\/shop\/orders/);
  answers['PUT queues/shop/orders'] = () => Promise.reject(new DataError('refused'));
  await expect(abortInPlace(run)).rejects.toThrow('refused');
  expect(broker.areClientsIn).toBe(false);
});

it('an abort names the duplicates, and the declarations that will be refused', async () => {
  const { broker, run } = await killedAt(/^DELETE queues\/shop\/orders/);
  broker.duplicates = 1;
  expect((await abortLines(run)).join('\n')).toMatch(/stay quorum queues: mail\n.*406.* migrate-queues resume/);
  const { hint } = await abortInPlace(run);
  expect(hint).toMatch(
    /10 messages before the move, and 12 after.*surplus of 2.*error 406.*migrate-queues run -p shop/s,
  );
});

it('a run that stops deletes its shovels', async () => {
  const { broker, run } = await killedAt(/^PUT parameters\/shovel/);
  expect(broker.shovels.size).toBeGreaterThan(0);
  await endShovels(run);
  expect(broker.shovels.size).toBe(0);
});

it('an abort says beforehand that an unconfirmed queue becomes classic again', async () => {
  const { broker, run } = await killedAt(/^DELETE queues\/shop\/orders/, 'missing');
  expect((await abortLines(run)).join()).toContain('becomes classic again');
  await abortInPlace(run);
  expect(broker.queues.get('mail')).toMatchObject({ type: 'classic', messages: 5 });
});

it('an abort before the first count gives an expired queue its bindings back', async () => {
  const broker = new ReplacingBroker();
  const { run, writes } = broker.scene;
  const [orders] = run.record.queues;
  const leased = { ...orders, types: { from: 'classic', to: 'classic' }, oldArguments: { 'x-expires': 5000 } };
  const bindings = [{ source: 'amq.topic', destination: 'orders', destination_type: 'queue', ...unkeyed }];
  Object.assign(run.record, { queues: [leased], bindings, counted: undefined, held: undefined, done: ['prepare'] });
  broker.queues.clear();
  await run.api.request('DELETE', path`queues/shop/orders`);
  await abortInPlace(run);
  expect(broker.queues.get('orders')?.arguments).toMatchObject({ 'x-expires': 5000 });
  expect([writes.has('POST bindings/shop/e/amq.topic/q/orders'), broker.areClientsIn]).toEqual([true, true]);
});
