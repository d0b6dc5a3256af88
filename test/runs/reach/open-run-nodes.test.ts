import { expect, test } from 'vitest';
import { fullName } from '../../../src/runs/reach/open-run-nodes.ts';

test.each([
  ['mq4', ['rabbit@mq1', 'rabbit@mq2'], 'rabbit@mq4'],
  ['mq2', ['rabbit@mq1'], 'rabbit@mq2'],
  ['mq2', ['rabbit@mq1', 'rabbit@mq2'], 'rabbit@mq2'],
  ['test_rabbit_4', ['test_rabbit_1@desk', 'test_rabbit_2@desk'], 'test_rabbit_4@desk'],
  ['test_rabbit_2', ['test_rabbit_1@desk'], 'test_rabbit_2@desk'],
  ['rabbit_9@mq4', ['rabbit@mq1'], 'rabbit_9@mq4'],
])('%s, beside %j, is %s', (word, known, name) => {
  expect(fullName(word, known)).toBe(name);
});
