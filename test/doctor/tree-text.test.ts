import { expect, test } from 'vitest';
import { failure, ok } from '../../src/checks/doctor-item.ts';
import { treeText } from '../../src/doctor/run-doctor.ts';

test('shows passed and failed checks and the first thing to fix', () => {
  const broken = {
    node: 'rabbit@mq3',
    branches: [
      {
        title: 'its machine, over SSH',
        items: [ok('SSH', 'login to mq3'), failure('service', 'is \x1b[31mfailed', 'Start it.')],
      },
      { title: 'HTTP from here', items: [failure('port', 'nothing listens')] },
    ],
  };
  expect(treeText([broken], false)).toBe(`rabbit@mq3
  its machine, over SSH
    ✓ SSH: login to mq3
    ✗ service: is \\e[31mfailed
        Start it.
  HTTP from here
    ✗ port: nothing listens
  Fix first: service: is \\e[31mfailed`);
  const healthy = { node: 'rabbit@mq1', branches: [{ title: 'HTTP', items: [ok('port', 'open')] }] };
  expect(treeText([healthy], false)).toContain('  No check failed.');
});
