import { describe, expect, it } from 'vitest';
import { path } from '../../../src/api/management-api.ts';
import { Unavailable } from '../../../src/errors.ts';
import { DirectCounts } from '../../../src/runs/migration/direct-counts.ts';
import { askIfEmpty } from '../../../src/runs/migration/empty-queues.ts';
import { temporaryName } from '../../../src/runs/migration/plan/record.ts';
import { needingRelays } from '../../../src/runs/migration/relays.ts';
import { restoreQueues } from '../../../src/runs/migration/replace.ts';
import { lockedOut, unkeyed } from './migration-scene.ts';

describe('a run that asks its quorum queues', () => {
  /** The statistics say 0 until 5 s have passed. The queue has 7 messages. */
  async function asking() {
    const { run, answers } = lockedOut({});
    const { clock } = run.engine;
    const queue = { vhost: 'shop', name: 'orders', type: 'quorum', state: 'running' };
    answers['queues/shop'] = () => [{ ...queue, messages: clock.now() < 5000 ? 0 : 7 }];
    const tool = { answer: `queue ${btoa('shop\0orders')} 7 0\n` as string | undefined, calls: 0 };
    const call = async () => {
      tool.calls++;
      if (tool.answer === undefined) throw new Unavailable('no SSH');
      return { code: 0, stdout: `${tool.answer}queues_asked\n`, stderr: '' };
    };
    Object.assign(run.cluster, { answering: async () => ({ name: 'rabbit@mq1', tool: call }) });
    run.directCounts = new DirectCounts(run, ['tool']);
    expect(await run.directCounts.begin()).toBe(true);
    const ask = async () => (await askIfEmpty(run, ['orders'], { by: 'proven' })).get('orders')?.is;
    return { run, clock, tool, ask };
  }

  it('does not wait for the statistics, and counts anew before a deletion', async () => {
    const { run, clock, tool, ask } = await asking();
    expect([(await run.countedQueues(['orders'])).get('orders')?.messages, tool.calls]).toEqual([7, 1]);
    expect([await ask(), tool.calls, clock.now()]).toEqual(['not empty', 2, 0]);
  });

  it.each([
    ['the node tool fails', undefined],
    ['the queue does not answer it', ''],
  ])('does not believe an old 0 after %s', async (_, answer) => {
    const { clock, tool, ask } = await asking();
    tool.answer = answer;
    expect([await ask(), await ask(), tool.calls, clock.now()]).toEqual(['not empty', 'not empty', 2, 11_000]);
  });
});

it('shares a list until the run writes or waits', async () => {
  const counts = { orders: 1 };
  const { run } = lockedOut(counts);
  const next = async () => {
    counts.orders++;
    return (await run.queues()).get('orders')?.messages;
  };
  expect([await next(), await next()]).toEqual([2, 2]);
  await run.api.request('DELETE', path`exchanges/shop/any`);
  expect(await next()).toBe(4);
  await run.engine.clock.sleep(1000);
  expect(await next()).toBe(5);
});

describe('the relay of a queue', () => {
  const plain = { name: 'x', type: 'direct', auto_delete: false };
  const sender = { name: 'other', arguments: { 'x-dead-letter-exchange': 'x' } };
  it.each([
    ['a plain exchange', plain, [], []],
    ['an auto-delete exchange', { ...plain, auto_delete: true }, [], ['orders', 'mail']],
    ["a plugin's exchange", { ...plain, type: 'x-delayed-message' }, [], ['orders', 'mail']],
    ["the broker's exchange", { ...plain, name: 'amq.rabbitmq.trace' }, [], ['orders', 'mail']],
    ['the dead letters of another queue', plain, [sender], ['orders', 'mail']],
  ])('behind %s', async (_, exchange, others, needing) => {
    const { run, answers } = lockedOut({});
    // What reaches orders can expire into mail.
    const orders = { name: 'orders', arguments: { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'mail' } };
    answers['queues/shop'] = [orders, { name: 'mail' }, ...others];
    answers['exchanges/shop'] = [exchange];
    answers['bindings/shop'] = [
      { source: exchange.name, destination: 'orders', destination_type: 'queue', ...unkeyed },
    ];
    expect([...(await needingRelays(run))]).toEqual(needing);
  });

  it('behind a queue that has passed its bindings to its relay', async () => {
    const { run, answers } = lockedOut({});
    const relay = temporaryName('orders', 'relay');
    const orders = { name: 'orders', arguments: { 'x-dead-letter-exchange': 'late' } };
    answers['queues/shop'] = [orders, { name: 'mail' }, sender];
    answers['exchanges/shop'] = [plain, { ...plain, name: 'late' }];
    answers['bindings/shop'] = [
      { source: 'x', destination: relay, destination_type: 'exchange', ...unkeyed },
      { source: 'late', destination: 'mail', destination_type: 'queue', ...unkeyed },
    ];
    expect([...(await needingRelays(run))]).toEqual(['orders', 'mail']);
  });

  it('gets the bindings of a new queue that went down before it was bound', async () => {
    const { run, answers, writes } = lockedOut({ orders: undefined, mail: 0 }, { deleting: [] });
    const relay = temporaryName('orders', 'relay');
    Object.assign(run, { version: '3.13.7' });
    answers['exchanges/shop'] = [{ name: 'amq.topic' }, { name: relay }];
    await restoreQueues(run);
    expect([...writes.keys()]).toEqual([`POST bindings/shop/e/amq.topic/e/${relay}`]);
  });
});
