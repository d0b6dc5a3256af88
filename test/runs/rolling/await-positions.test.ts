import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { type Clock, systemClock } from '../../../src/async/clock.ts';
import type { NodeContext } from '../../../src/runs/engine/node-turn.ts';
import { waitUntil } from '../../../src/runs/engine/wait-until.ts';
import { awaitPositions, LagTracker } from '../../../src/runs/rolling/await-positions.ts';
import { compareReplicas } from '../../../src/runs/rolling/replica-lag.ts';
import { seeded } from '../../helpers/properties.ts';

type Position = number | 'unknown';

const behind = (name: string, position: Position, target: Position, type = 'quorum') =>
  `behind rabbit_${type}_queue ${Buffer.from(`shop\0${name}`).toString('base64')} ${position} ${target}\n`;

/** A node that gives the answers in turn, and repeats the last. Undefined stands for output that was cut off. */
function nodeSaying(answers: readonly (string | undefined)[]) {
  let polls = 0;
  const tool = async () => {
    const lines = answers[Math.min(polls++, answers.length - 1)];
    return { code: 0, stdout: lines === undefined ? '' : `${lines}replicas_compared\n`, stderr: '', seconds: 0 };
  };
  return { name: 'rabbit@mq1', tool };
}

const waitFor = (...answers: readonly (string | undefined)[]) => waitWith([], answers);

/** Returns the reasons and warnings that the run has shown. */
async function waitWith(
  overrides: readonly string[],
  answers: readonly (string | undefined)[],
): Promise<readonly string[]> {
  const reasons: string[] = [];
  let now = 0;
  const clock: Clock = {
    ...systemClock,
    now: () => now,
    sleep: async (ms) => {
      now += ms;
    },
  };
  const polling = {
    clock,
    signal: new AbortController().signal,
    timeout: 100,
    report: (why: string) => reasons.push(why),
  };
  const wait: NodeContext['wait'] = (ask, options) => waitUntil(ask, { ...polling, ...options });
  await awaitPositions({
    member: { name: 'rabbit@mq1', node: nodeSaying(answers) },
    engine: { plan: { options: { overrides } } },
    wait,
    warn: polling.report,
  } as unknown as NodeContext);
  return reasons;
}

test('waits for the first positions of the leaders, not for later ones', async () => {
  const reasons = await waitFor(
    behind('orders', 10, 100) + behind('events', 0, 500, 'stream'),
    behind('orders', 99, 200),
    behind('orders', 100, 300) + behind('events', 600, 700, 'stream'),
  );
  expect(reasons).toEqual([
    '2 replicas behind, 590 entries to go: events in shop has 0 of 500',
    '1 replica behind, 1 entry to go: orders in shop has 99 of 100',
  ]);
});

test('outlasts the time limit while a replica advances', async () => {
  expect(await waitFor(...Array.from({ length: 101 }, (_, at) => behind('orders', at, 100)))).toHaveLength(100);
});

test.each([
  [behind('orders', 5, 100), 'has 5 of 100', 'quorum_status -p shop orders'],
  [behind('orders', 'unknown', 0), 'is not running', 'quorum_status'],
  [behind('events', 5, 'unknown', 'stream'), 'has no leader', 'stream_status -p shop events'],
])('times out on %j', async (answer, reason, advice) => {
  await expect(waitFor(answer)).rejects.toMatchObject({
    message: expect.stringMatching(`^timed out.*${reason}`),
    hint: expect.stringContaining(advice),
  });
});

test('gives up early if the comparison keeps failing, and names the override', async () => {
  await expect(waitFor(undefined)).rejects.toMatchObject({
    message: expect.stringMatching(/^the replicas .* could not be compared/),
    accept: { override: 'unavailable-queues' },
  });
});

test('the override waives what cannot be measured, and no measured lag', async () => {
  const dead = behind('orders', 'unknown', 9);
  for (const answer of [undefined, dead])
    expect((await waitWith(['unavailable-queues'], [answer])).at(-1)).toMatch(/^not checked/);
  await expect(waitWith(['unavailable-queues'], [dead + behind('jobs', 1, 9)])).rejects.toThrow('timed out');
});

test('reads any queue name', async () => {
  const property = fc.property(fc.string({ unit: 'binary' }), fc.nat(), async (name, position) => {
    const found = await compareReplicas(nodeSaying([behind(name, position, 'unknown')]));
    expect(found.lagging).toMatchObject([{ vhost: 'shop', name, position, target: undefined }]);
  });
  await fc.assert(property, seeded(200));
});

test('does not take a replica that the node does not know yet for one that has caught up', async () => {
  const tool = async () => ({ code: 0, stdout: 'compared 2\nreplicas_compared\n', stderr: '', seconds: 0 });
  const lag = new LagTracker({ name: 'rabbit@mq4', tool });
  await expect(lag.measure(() => {}, 3)).rejects.toThrow('knows only 2 of its 3 replicas');
  expect(await lag.measure(() => {}, 2)).toBeUndefined();
});
