import { describe, expect, it } from 'vitest';
import type { ManagementApi } from '../../src/api/management-api.ts';
import { allEmpty, proveEmpty, type QueueCount } from '../../src/queues/prove-empty.ts';
import { amqpShowsAll, countOverAmqp } from '../../src/queues/rules/quick-counts.ts';

const quorum = { name: 'q', type: 'quorum', state: 'running', messages: 0 };
const lagging = { ...quorum, isLagging: true };
const single = { ...lagging, arguments: { 'x-single-active-consumer': true } };

/** Each count takes the next list. Returns the answer, and what it has cost. */
async function prove(lists: readonly (readonly QueueCount[])[], { fetch = false, waits = false, ready = 0 } = {}) {
  const steps: string[] = [];
  const request = async () => {
    steps.push('fetch');
    return Array.from({ length: ready }, () => ({ payload: '', payload_encoding: 'string' }));
  };
  const left = [...lists];
  const answers = await proveEmpty({ request } as unknown as ManagementApi, {
    vhost: '/',
    count: async () => left.shift() ?? expect.unreachable('it has counted again'),
    fetch,
    awaitStatistics: waits ? async () => void steps.push('wait') : undefined,
  });
  return [allEmpty(answers), ...steps];
}

describe('proveEmpty', () => {
  it.each([
    ['a current 0', [[quorum]], { waits: true }, [true]],
    ['a 0 of a queue that is down', [[{ ...quorum, state: 'down' }]], { fetch: true }, ['queue q is down']],
    ['a 0 in a minority', [[{ ...quorum, state: 'minority' }]], {}, [expect.stringContaining('majority')]],
    ['no count', [[{ ...quorum, messages: undefined }]], {}, ['queue q does not report its messages']],
    ['a lagging 0 alone', [[lagging]], {}, [expect.stringContaining('statistics')]],
    ['a lagging 0 and a fetch', [[lagging]], { fetch: true, waits: true }, [true, 'fetch']],
    ['a fetch that finds a message', [[quorum]], { fetch: true, ready: 1 }, ['queue q is not empty yet', 'fetch']],
    ['a refused fetch', [[single]], { fetch: true }, [expect.stringContaining('statistics')]],
    ['a 0 that holds', [[single], [single]], { fetch: true, waits: true }, [true, 'wait']],
    [
      'a 0 that was old',
      [[lagging], [{ ...lagging, messages: 2 }]],
      { waits: true },
      ['queue q has 2 messages', 'wait'],
    ],
    [
      'a filled queue beside others',
      [[lagging, { ...quorum, name: 'r', messages: 1 }]],
      { fetch: true, waits: true },
      ['queue r has 1 message'],
    ],
  ])('judges %s', async (_, lists, options, expected) => {
    expect(await prove(lists, options)).toEqual(expected);
  });
});

describe('a count over AMQP', () => {
  it.each([
    ['ready messages', '5/0', 5],
    ['an empty queue', '0/0 0/1 0/0', 0],
    ['a consumer, who may hold messages', '5/1', undefined],
    ['a slow queue', '0/0 0/0 0/0', undefined],
    ['a slow queue with messages', '0/0 4/1 4/1', undefined],
    ['a consumer that the slow first answer hid', '0/0 0/2 0/1', undefined],
    ['a message on its way to the own consumer', '0/0 0/1 0/1', undefined],
  ])('judges %s', async (_, script, count) => {
    const answers = script.split(' ').map((answer) => answer.split('/').map(Number));
    const probe = async () => {
      const [ready = 0, consumers = 0] = answers.shift() ?? expect.unreachable('it has asked again');
      return { ready, consumers };
    };
    expect(await countOverAmqp({ probe, consume: async () => async () => {} }, 'q')).toBe(count);
  });

  it.each([
    ['4.2.5', {}, {}, true],
    ['4.3.0', {}, {}, false],
    ['4.2.5', single.arguments, {}, false],
    ['4.2.5', {}, { 'dead-letter-strategy': 'at-least-once' }, false],
    ['3.13.7', {}, { 'delivery-limit': 0 }, false],
  ])('on %s with %j and the policy %j is complete: %s', (version, args, policy, isComplete) => {
    expect(amqpShowsAll({ type: 'quorum', arguments: args }, policy, version)).toBe(isComplete);
  });
});
