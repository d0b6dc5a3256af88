import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { migrationOptions } from '../../../src/operations/upgrade-via/part-options.ts';
import { policyChanges } from '../../../src/operations/upgrade-via/remains.ts';
import { defaultOptions } from '../../../src/run-options/shared.ts';
import { jobName } from '../../../src/runs/engine/job.ts';
import { parseMigration } from '../../../src/runs/migration/plan/record.ts';
import { currentPlan, planMark } from '../../../src/runs/records/earlier-formats.ts';
import { type RecordedRun, recordedRuns, runDirectory } from '../../../src/runs/records/journal.ts';
import type { MigrationStep } from '../../../src/runs/records/way.ts';
import { nothingChanged, withChangedOptions } from '../../../src/runs/runner/changed-options.ts';

/** Stores a run with these files, and reads it. */
function read(options: object, fields: object = {}, files: Record<string, string> = {}): RecordedRun {
  const state = mkdtempSync(join(tmpdir(), 'rabbitctl-earlier-'));
  onTestFinished(() => rmSync(state, { recursive: true }));
  const directory = runDirectory(state, 'r');
  mkdirSync(directory, { recursive: true });
  const plan = { members: ['second@mq1'], nodes: [], options: { ...defaultOptions, ...options }, ...fields };
  for (const [name, text] of Object.entries({ 'plan.json': JSON.stringify(plan), ...files }))
    writeFileSync(join(directory, name), text);
  const run = recordedRuns(state)[0] as RecordedRun;
  // A resumed run stores its plan in the cluster again.
  expect(currentPlan(run.plan)).toEqual(run.plan);
  return run;
}

it.each([
  ['migrate-queues', ['message-loss']],
  ['upgrade', []],
])('--allow-missing-messages in the plan or journal of %s becomes %j', (kind, expected) => {
  const event = JSON.stringify({ event: 'override', override: 'missing-messages', message: '' });
  const runs = [read({ kind, overrides: ['missing-messages'] }), read({ kind }, {}, { 'journal.jsonl': event })];
  for (const { plan, events } of runs)
    expect(withChangedOptions(plan, events, nothingChanged).options.overrides).toEqual(expected);
});

it('a run finds its jobs under the names that it began with', () => {
  const names = [{}, planMark].map((mark) => jobName(read({ kind: 'restart' }, mark), 'start', 'second@mq1'));
  expect(names).toEqual(['rabbitctl-r-start', 'rabbitctl-r-second-start']);
});

it('a restore of data was always offline', () => {
  expect(read({ kind: 'restore', restores: ['data'] }).plan).toHaveProperty('offline', true);
  expect(read({ kind: 'restore', restores: ['configuration'] }).plan).not.toHaveProperty('offline');
});

it('an upgrade in several hops keeps its finished restart, and the defaults that were confirmed', () => {
  const steps = [
    { state: 'restart' },
    { state: 'relaxed-check' },
    { state: 'migrate', vhost: 'old' },
    { state: 'migrate', vhost: 'new', conversion: {} },
    { state: 'policies', policies: [{ kind: 'policies', vhost: 'old', name: 'ha' }] },
    { state: 'restart' },
  ];
  const way = { steps, overrides: ['missing-messages', 'small-disk'] };
  const { plan } = read({ kind: 'upgrade-via' }, { way }, { 'restarted-in-step-1': '{}' });
  const found = plan.way?.steps ?? [];
  expect(plan.way?.overrides).toEqual(['small-disk']);
  expect(plan.finishedSteps).toEqual([1]);
  expect(found[1]).toHaveProperty('files', ['90-relaxed_checks_on_redeclaration.conf']);
  expect(found.slice(2, 4).map((step) => migrationOptions(plan.options, step as MigrationStep).migration)).toEqual([
    { vhost: 'old', mirrored: true, 'default-queue-type': 'quorum', 'delivery-limit': 'default' },
    { vhost: 'new', mirrored: true },
  ]);
  expect(policyChanges(found, ['deleted', 'replaced', 'added'])).toBe('replaced ha (in old)');
});

/** Reads the record that 0.1.0 left in `replace`, with these changes. */
function migration(changes: object) {
  const file = new URL('../../fixtures/written-by-0.1.0/migrations/replace.json', import.meta.url);
  const [{ value }] = JSON.parse(readFileSync(file, 'utf8')).definitions.global_parameters;
  return parseMigration(JSON.stringify({ ...JSON.parse(value.migration), ...changes }));
}

it.each([
  [{}, true],
  [{ version: 1 }, undefined],
  [{ deleting: [] }, undefined],
  [{ access: undefined }, undefined],
  [{ done: ['prepare'] }, undefined],
  [{ done: ['prepare', 'move-out', 'replace'] }, undefined],
])('a migration of 0.1.0 with %j may have deleted queues without a note: %s', (changes, expected) => {
  expect(migration(changes).mayHaveDeleted).toBe(expected);
});

it('a migration of 0.1.0 has moved in what it counted and did not miss', () => {
  const done = ['prepare', 'move-out', 'replace', 'move-in'];
  expect([{}, { done, missing: 3 }, { done, arrived: 21 }].map((one) => migration(one).arrived)).toEqual([
    undefined,
    17,
    21,
  ]);
});
