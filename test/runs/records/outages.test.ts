import { expect, it } from 'vitest';
import type { WatchedFlow } from '../../../src/checks/applications/steady-flows.ts';
import { silencesOf } from '../../../src/runs/records/outages.ts';

const flow = (name: { user: string } | { queue: string }, backAt: number) =>
  ({
    ...name,
    vhost: 'shop',
    direction: 'publish',
    clients: 'user' in name ? [name] : [],
    pace: 500,
    lastAt: 200_000,
    silentMs: 60_000,
    backAt,
  }) as WatchedFlow;

const guess = (queue: WatchedFlow, others: readonly WatchedFlow[]) =>
  silencesOf([queue], [queue, ...others], 200_000)[0]?.clients.map(({ user }) => user);

it('takes the user that came back with a queue for its publisher', () => {
  const others = [flow({ user: 'mailer' }, 101_000), flow({ user: 'web' }, 150_000)];
  expect(guess(flow({ queue: 'mail' }, 100_000), others)).toEqual(['mailer']);
});

it('names every candidate if that user cannot explain all queues that came back then', () => {
  const others = [
    flow({ queue: 'orders' }, 100_000),
    flow({ user: 'web' }, 100_000),
    flow({ user: 'mailer' }, 110_000),
  ];
  expect(guess(flow({ queue: 'mail' }, 100_000), others)).toEqual(['web', 'mailer']);
});
