import { expect, test } from 'vitest';
import { toStored } from '../../../src/checks/preflight/verdict.ts';
import type { Survey } from '../../../src/checks/survey/survey.ts';
import type { RunOptions } from '../../../src/cluster/stored-runs/run-options.ts';
import { Unavailable } from '../../../src/errors.ts';
import { restartChecks } from '../../../src/operations/rolling-restart/checks.ts';
import { rollingUpgradeChecks } from '../../../src/operations/rolling-upgrade/checks.ts';
import { applyOverrides, preflight as runChecks } from '../../../src/runs/planning/preflight.ts';
import {
  failedCheck,
  member,
  restart,
  survey,
  three,
  upgradeTo,
  verdictLines,
} from '../../checks/preflight/surveys.ts';

const preflight = (surveyed: Survey, options: RunOptions) =>
  runChecks(surveyed, options, options.kind === 'restart' ? restartChecks : rollingUpgradeChecks);

const checksOf = async (...args: Parameters<typeof preflight>) => [
  ...new Set((await preflight(...args)).map(({ check }) => check)),
];

const always = ['reach', 'membership', 'shape', 'versions', 'flags', 'alarms', 'vhosts', 'leaders', 'quorum'];

test('every check that applies is shown, in one order', async () => {
  expect(await checksOf(three({ candidate: '4.0.9-1' }), upgradeTo('4.0.9'))).toEqual([
    ...['reach', 'membership', 'shape', 'versions', 'path', 'erlang', 'flags', 'packages', 'config'],
    ...['alarms', 'vhosts', 'leaders', 'quorum', 'initial-sync', 'deprecated-features', 'ram-nodes', 'capacity'],
    ...['disk', 'node-cleanup', 'declarations'],
  ]);
});

test('a restart skips the upgrade path, Erlang and package checks', async () => {
  expect(await checksOf(three({ version: '3.10.8' }), restart())).toEqual([
    ...always,
    ...['mirrors', 'mirror-sync', 'ram-nodes', 'capacity', 'disk', 'node-cleanup'],
  ]);
});

test('an override turns only its own blocker into a marked warning', async () => {
  const answers = { 'health/checks/alarms': failedCheck({ alarms: [{ node: 'rabbit@mq1', resource: 'disk' }] }) };
  const options = upgradeTo('4.3.5', { overrides: ['unsupported-path'] });
  const verdicts = await preflight(three({ candidate: '4.3.5-1', answers }), options);
  const linesOf = (check: string) => verdictLines(verdicts.filter((verdict) => verdict.check === check));
  expect(linesOf('path')[0]).toMatch(/^warning: .*\(overridden by --allow-unsupported-path\)/s);
  expect(linesOf('alarms')[0]).toMatch(/^blocker/);
});

test('an override does not change other verdicts', () => {
  const verdicts = [{ check: 'path', level: 'warning', problem: 'words', override: 'unsupported-path' }] as const;
  expect(applyOverrides(verdicts, upgradeTo('4.0.9', { overrides: ['unsupported-path'] }))).toEqual(verdicts);
});

test('a check that fails to run is a blocker with a hint', async () => {
  const answers = { 'health/checks/alarms': new Unavailable('cut short', { hint: 'again', node: 'rabbit@mq1' }) };
  const verdicts = await preflight(three({ answers }), restart());
  expect(verdicts.filter(({ check }) => check === 'alarms').map(toStored)).toEqual([
    {
      check: 'alarms',
      level: 'blocker',
      unchecked: true,
      node: 'rabbit@mq1',
      message: 'could not be checked: cut short\nagain',
    },
  ]);
});

test('throws an internal error instead of reporting a finding', async () => {
  const answers = { 'health/checks/alarms': new TypeError('a bug') };
  await expect(preflight(three({ answers }), restart())).rejects.toThrow('a bug');
});

test('packages are not replaced under another broker of the machine', async () => {
  const probe = { service: 'active', instance: 'b:1:1', startedAt: 100, processes: 1, registered: true } as const;
  const all = survey([
    member('rabbit@mq1', { candidate: '4.0.9-1', probe: { ...probe, others: ['second@mq1'] } }),
    member('rabbit@mq2', { candidate: '4.0.9-1' }),
  ]);
  const resultWith = async (options: Parameters<typeof preflight>[1]) =>
    verdictLines(await preflight(all, options)).filter((line) => line.includes('second@mq1'));
  expect(await resultWith(upgradeTo('4.0.9'))).toEqual([
    expect.stringMatching(/^blocker rabbit@mq1: second@mq1 runs on the same machine, with the same packages/),
  ]);
  expect(await resultWith(upgradeTo('4.0.9', { nodes: ['rabbit@mq2'] }))).toEqual([]);
  expect(await resultWith(upgradeTo('4.0.9', { packages: 'command' }))).toEqual([]);
  expect(await resultWith(restart())).toEqual([]);
});
