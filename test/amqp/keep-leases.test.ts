import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { keepingLeases } from '../../src/amqp/keep-leases.ts';
import { openAmqp } from '../../src/amqp/open.ts';
import type { AmqpSession } from '../../src/amqp/session.ts';
import type { Cluster } from '../../src/cluster/cluster.ts';
import { type CliError, NotPermitted } from '../../src/errors.ts';

vi.mock('../../src/amqp/open.ts', () => ({ openAmqp: vi.fn() }));

let steps: string[];
let warnings: string[];
beforeEach(() => {
  vi.useFakeTimers();
  [steps, warnings] = [[], []];
  vi.mocked(openAmqp).mockImplementation(async () => {
    steps.push('open');
    const session = {
      failure: undefined as CliError | undefined,
      async count(queue: string) {
        if (queue === 'forbidden') session.failure = new NotPermitted('access refused');
        if (session.failure) throw session.failure;
        steps.push(queue);
      },
      close: async () => steps.push('close'),
    };
    return session as unknown as AmqpSession;
  });
});
afterEach(() => void vi.useRealTimers());

const leased = (name: string, type = 'classic', expires = 9000) => ({ name, type, expires });
const keep = <T>(queues: ReturnType<typeof leased>[], work: () => Promise<T>) =>
  keepingLeases({} as Cluster, queues, { vhost: '/', warn: (line) => warnings.push(line) }, work);

it('renews a lease before, during and after work that fails', async () => {
  const work = async () => {
    steps.push('start');
    await vi.advanceTimersByTimeAsync(7000);
    steps.push('end');
    throw new Error('broken');
  };
  await expect(keep([leased('q')], work)).rejects.toThrow('broken');
  expect([steps.join(' '), warnings, vi.getTimerCount()]).toEqual(['open q start q q end q close', [], 0]);
});

it('opens no connection for a quorum queue, or for one without a lease', async () => {
  expect(await keep([leased('q', 'quorum'), leased('c', 'classic', Infinity)], async () => 7)).toBe(7);
  expect(steps).toEqual([]);
});

it('warns once of a refusal, and goes on with the work and the other queues', async () => {
  expect(await keep([leased('forbidden'), leased('q')], async () => 7)).toBe(7);
  expect(steps.join(' ')).toBe('open close open q close open q close');
  expect(warnings).toEqual([expect.stringContaining('"forbidden" could not be restarted: access refused')]);
});
