import { expect, test } from 'vitest';
import { metadataFiles } from '../../../src/checks/preflight/metadata-files.ts';
import { stopChecks } from '../../../src/checks/preflight/stop-and-start.ts';
import { restartChecks } from '../../../src/operations/rolling-restart/checks.ts';
import { rollingUpgradeChecks } from '../../../src/operations/rolling-upgrade/checks.ts';
import { allAtOnceChecks } from '../../../src/operations/upgrade-all-at-once/checks.ts';
import { type Facts, member, restart, survey, verdictLines } from './surveys.ts';

const probe = { service: 'active', instance: 'a', startedAt: 1, processes: 1, registered: true } as const;
const deleted: Facts = { probe: { ...probe, metadataFiles: 'deleted' } };
const answering = (stdout: string): Facts => ({ tools: { eval: { code: 0, stdout } } });
const blocker = /^blocker rabbit@mq1: writes its metadata to deleted files.*rabbitctl -n rabbit@mq1 eval /s;

async function judge(facts: Facts, options = restart()) {
  const flags = [{ name: 'khepri_db', state: 'enabled' }];
  return verdictLines(await metadataFiles(survey([member('rabbit@mq1', facts)], { flags }), options)).join('\n');
}

test.each<[string, Facts, RegExp]>([
  ['deleted files', deleted, blocker],
  ['existing files', { probe: { ...probe, metadataFiles: 'present' } }, /^$/],
  ['deleted files that only the node sees', answering('false\n'), blocker],
  ['existing files that only the node sees', answering('true\n'), /^$/],
  ['no answer', answering(''), /^warning rabbit@mq1: not checked/],
  ['a version without the fault', { version: '4.3.6' }, /^$/],
])('%s', async (_, facts, verdict) => {
  expect(await judge(facts)).toMatch(verdict);
});

test('only warns of a node that the run does not stop', async () => {
  expect(await judge(deleted, restart({ nodes: ['rabbit@mq2'] }))).toMatch(/^warning rabbit@mq1: writes/);
});

test('runs before restarts, upgrades and full stops', () => {
  for (const checks of [restartChecks, rollingUpgradeChecks, allAtOnceChecks, stopChecks])
    expect(Object.values(checks)).toContain(metadataFiles);
});
