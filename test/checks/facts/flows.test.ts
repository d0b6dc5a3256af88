import { expect, it } from 'vitest';
import { flowOf } from '../../../src/checks/facts/flows.ts';

/** The counter of an answer, from the number of messages in each step, oldest first. */
function counter(messages: readonly number[], step = 20) {
  let sample = 7;
  const samples = [0, ...messages].map((more, index) => {
    sample += more;
    return { sample, timestamp: index * step * 1000 };
  });
  return { publish_details: { samples: samples.toReversed() } };
}

const times = (count: number, ...pattern: number[]) => Array.from({ length: count }, () => pattern).flat();

it.each([
  ['a message a second', times(30, 20), true],
  ['a message every 15 s', times(10, 1, 1, 2), true],
  ['an application that started 80 s ago', [...times(26, 0), ...times(4, 20)], true],
  ['an application after an earlier outage', [...times(20, 20), 0, 0, ...times(8, 20)], true],
  ['an idle queue', times(30, 0), false],
  ['a batch', [...times(28, 0), 100, 0], false],
  ['a job that began just now', [...times(27, 0), ...times(3, 20)], false],
  ['a job each minute', times(10, 0, 30, 30), false],
  ['a long job every five minutes', times(2, ...times(10, 0), ...times(5, 40)), false],
  ['a flow that has ended', [...times(29, 20), 0], false],
  ['rare messages that happen to follow each other', [...times(26, 0), ...times(4, 1)], false],
])('judges %s', (_, messages, isSteady) => {
  expect(flowOf(counter(messages), 'publish').isSteady).toBe(isSteady);
});

it('judges fine samples like coarse ones', () => {
  expect(flowOf(counter(times(20, 1, 0, 0), 5), 'publish').isSteady).toBe(true);
  expect(flowOf(counter(times(5, 50, ...times(11, 0)), 5), 'publish').isSteady).toBe(false);
});

it('adds up channels, and gives the times at which they counted', () => {
  const flow = flowOf([counter([1, 0, 0]), counter([2, 3, 0]), undefined], 'publish', 'ack');
  expect(flow).toEqual({ count: 6, times: [20_000, 40_000], end: 60_000, isSteady: false });
});
