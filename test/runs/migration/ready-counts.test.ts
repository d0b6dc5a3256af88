import { describe, expect, it } from 'vitest';
import type { Queue } from '../../../src/api/queues.ts';
import { haveCurrentCounts, withReadyCounts } from '../../../src/runs/migration/counts.ts';
import { reachesAmqp, tryAmqp } from '../../../src/runs/migration/ready-counts.ts';
import { lockedOut } from './migration-scene.ts';

/** `ready` is undefined for a queue with consumers, and if AMQP fails. */
function quorumQueue(published: number, ready: number | undefined, args = {}) {
  const { run, answers } = lockedOut({});
  const queue: Queue = { name: 'orders', type: 'quorum', state: 'running', messages: published, arguments: args };
  answers['queues/shop'] = [queue];
  run.countReady = async () => (ready === undefined ? undefined : new Map([['orders', ready]]));
  return run;
}

describe('the ready messages of a quorum queue', () => {
  it.each([
    ['confirm an equal count', 5, 5, true],
    ['do not confirm 0, which a queue without a leader answers too', 0, 0, false],
    ['do not confirm an old count', 3, 5, false],
    ['do not confirm a count with messages that are not ready', 6, 5, false],
    ['confirm nothing if they are unknown', 5, undefined, false],
  ])('%s', async (_, published, ready, isCurrent) => {
    expect(await haveCurrentCounts(quorumQueue(published, ready), ['orders'])).toBe(isCurrent);
  });

  it.each([
    ['raise its count', 5, { 'x-max-length': 5 }, 5],
    ['never lower its count', 0, {}, 2],
    ['leave its count if they are unknown', undefined, {}, 2],
    ['leave its count above its length limit', 5, { 'x-max-length': 4 }, 2],
    ['leave its count if it has a limit in bytes', 5, { 'x-max-length-bytes': 1000 }, 2],
  ])('%s', async (_, ready, args, count) => {
    const run = quorumQueue(2, ready, args);
    expect((await withReadyCounts(run, await run.queues(), ['orders'])).get('orders')?.messages).toBe(count);
  });
});

it('does not try AMQP beside a forwarded HTTP port', async () => {
  const { run, answers } = lockedOut({});
  const asked: unknown[] = [];
  answers.overview = ({ columns }: { columns: string }) => {
    asked.push(columns);
    return { listeners: [{ protocol: 'http', port: 15672 }] };
  };
  const connect = () => expect.unreachable('it has connected');
  Object.assign(run.cluster, {
    answering: async () => ({ apiSettings: async () => ({ url: 'http://127.0.0.1:8080', connect }) }),
  });
  expect([await tryAmqp(run.cluster, 'shop', run.engine.signal), await reachesAmqp(run.cluster)]).toEqual([
    undefined,
    false,
  ]);
  expect(asked).toEqual(['listeners', 'listeners']);
});
