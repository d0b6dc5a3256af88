import { expect, test } from 'vitest';
import { packages } from '../../../src/checks/preflight/versions.ts';
import { CheckFailed, DataError } from '../../../src/errors.ts';
import { member, problem, restart, survey, three, upgradeTo, verdictLines } from './surveys.ts';

const options = upgradeTo('4.0.9');
const installed = { version: '4.0.5-1', rabbitmq: '4.0.5', installedAt: 50, held: true, packages: [] };

test('passes if every host has the package, and only notes a hold', async () => {
  expect(verdictLines(await packages(three({ candidate: '4.0.9-1' }), options))).toEqual([
    'ok: every host can install 4.0.9-1',
  ]);
  const held = survey([member('rabbit@mq1', { candidate: '4.0.9-1', installed })]);
  expect(verdictLines(await packages(held, options))).toEqual([
    'ok: every host can install 4.0.9-1; it is held on rabbit@mq1, and the hold will be restored',
  ]);
});

test('reports an unknown version, an uninstallable version and a package removal', async () => {
  const members = [
    member('rabbit@mq1', problem('candidate', new DataError('mq1 knows no 4.0.9', { hint: 'apt-get update' }))),
    member('rabbit@mq2', {
      candidate: '4.0.9-1',
      ...problem('packages', new CheckFailed('apt on mq2 cannot install')),
    }),
    member('rabbit@mq3', { candidate: '4.0.9-1', changes: [{ name: 'rabbitmq-plugin-x', from: '1', to: undefined }] }),
  ];
  expect(verdictLines(await packages(survey(members), options))).toEqual([
    'blocker rabbit@mq1: mq1 knows no 4.0.9\napt-get update',
    'blocker rabbit@mq2: apt on mq2 cannot install',
    'warning rabbit@mq3: rabbitmq-plugin-x will be removed',
  ]);
});

test('different packages on different hosts', async () => {
  const members = [member('rabbit@mq1', { candidate: '4.0.9-1' }), member('rabbit@mq2', { candidate: '4.0.9-2' })];
  expect(verdictLines(await packages(survey(members), options))).toEqual([
    'blocker: hosts would get different packages: 4.0.9-1, 4.0.9-2. Specify the exact version with --to',
  ]);
});

test('checks only the nodes that have a turn', async () => {
  const stuck = problem('candidate', new DataError('no'));
  const done = { version: '4.0.9-1', rabbitmq: '4.0.9', installedAt: 50, held: false, packages: [] };
  const members = [
    member('rabbit@mq1', { candidate: '4.0.9-1' }),
    member('rabbit@mq2', stuck),
    member('rabbit@mq3', { version: '4.0.9', candidate: '4.0.9-1', installed: done }),
  ];
  expect(verdictLines(await packages(survey(members), upgradeTo('4.0.9', { nodes: ['rabbit@mq1'] })))).toEqual([
    'ok: every host can install 4.0.9-1',
  ]);
  expect(await packages(survey(members), upgradeTo('4.0.9', { nodes: ['rabbit@mq3'] }))).toEqual([]);
});

test('a restart installs nothing', async () => {
  expect(await packages(three(problem('packages', new CheckFailed('no'))), restart())).toEqual([]);
});
