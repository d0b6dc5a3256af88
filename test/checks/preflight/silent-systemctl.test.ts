import { expect, it } from 'vitest';
import { brokerFindings } from '../../../src/checks/preflight/reach.ts';
import type { RunOptions } from '../../../src/cluster/stored-runs/run-options.ts';

const systemctlFailure = 'systemctl does not answer on mq1: No bus';

it.each([
  ['start', 'active', 'warning'],
  ['start', 'inactive', 'blocker'],
  ['start', 'unknown', 'blocker'],
  ['stop', 'active', 'blocker'],
  ['stop', 'inactive', 'warning'],
  ['stop', 'unknown', 'blocker'],
  [undefined, 'active', 'blocker'],
  [undefined, 'inactive', 'blocker'],
] as const)('a silent systemctl, with action %s and a broker that is %s, gives a %s', (action, service, level) => {
  const processes = service === 'active' ? 1 : 0;
  const probe = { service, processes, systemctlFailure, instance: undefined, startedAt: undefined, registered: false };
  const broker = { name: 'rabbit@mq1', machine: 'mq1', probe, ...(action && { action }) };
  expect(brokerFindings(broker, { packages: 'apt' } as RunOptions)).toMatchObject([
    { level, problem: expect.stringContaining(systemctlFailure) },
  ]);
  expect(brokerFindings(broker, { packages: 'command' } as RunOptions)).toEqual([]);
});
