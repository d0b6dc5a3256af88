import { appendFileSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import type { RunEvent } from '../../../src/runs/records/event.ts';
import { Journal, recordedRuns, unfinishedRun } from '../../../src/runs/records/journal.ts';
import type { Plan } from '../../../src/runs/records/plan.ts';
import { specs } from '../../operations/specs.ts';

let state = '';
beforeEach(() => {
  state = mkdtempSync(join(tmpdir(), 'rabbitctl-journal-'));
});
afterEach(() => rmSync(state, { recursive: true, force: true }));

const planOf = (kind: 'upgrade' | 'restart', members: readonly string[]): Plan =>
  ({ cluster: 'prod', options: { kind, overrides: [] }, nodes: [], members }) as unknown as Plan;
const plan = planOf('upgrade', ['rabbit@mq1', 'rabbit@mq2']);
const event = (happening: object): RunEvent =>
  ({ version: 1, time: '2026-11-25T12:00:00Z', run: 'r', ...happening }) as RunEvent;
const note = (message: string) => event({ event: 'note', message });

function record(run: string, runPlan: Plan, ...events: readonly RunEvent[]): Journal {
  const journal = new Journal(state, run, runPlan);
  for (const one of events) journal.write(one);
  journal.close();
  return journal;
}

it('records the plan and every event, readable only by the owner', () => {
  const { directory } = record('20261125-120000-aaaa', plan, note('one'), note('two'));
  expect(recordedRuns(state)).toEqual([
    { run: '20261125-120000-aaaa', directory, plan, events: [note('one'), note('two')] },
  ]);
  expect(statSync(directory).mode & 0o777).toBe(0o700);
  for (const file of readdirSync(directory)) expect(statSync(join(directory, file)).mode & 0o777).toBe(0o600);
});

it('names a damaged plan instead of skipping its run', () => {
  const file = join(record('20261125-120000-aaaa', plan).directory, 'plan.json');
  appendFileSync(file, '{');
  expect(() => recordedRuns(state)).toThrow(`${file} is damaged`);
});

it('keeps the original plan on resume', () => {
  record('20261125-120000-aaaa', plan, note('one'));
  record('20261125-120000-aaaa', { ...plan, cluster: 'other' }, note('two'));
  expect(recordedRuns(state)).toMatchObject([{ plan: { cluster: 'prod' }, events: [note('one'), note('two')] }]);
});

it('is readable when its writer died within a line', () => {
  const { directory } = record('20261125-120000-aaaa', plan, note('one'));
  appendFileSync(join(directory, 'journal.jsonl'), '{"version":1,"time":"2026-');
  expect(recordedRuns(state)[0]?.events).toEqual([note('one')]);
});

it('sorts runs by age', () => {
  for (const run of ['20261125-120000-bbbb', '20261124-120000-cccc', '20261125-120001-aaaa']) record(run, plan);
  expect(recordedRuns(state).map(({ run }) => run)).toEqual([
    '20261124-120000-cccc',
    '20261125-120000-bbbb',
    '20261125-120001-aaaa',
  ]);
});

const paused = event({ event: 'ended', outcome: 'paused' });
const done = event({ event: 'ended', outcome: 'done' });
const here = { cluster: 'called-otherwise', members: ['rabbit@mq2', 'rabbit@mq3'] };

it('finds the latest unfinished run of the same kind and cluster, even if the cluster was renamed', () => {
  record('20261125-120000-aaaa', plan, paused);
  record('20261125-120001-aaaa', plan, paused, note('killed'));
  record('20261125-120003-aaaa', planOf('restart', plan.members), paused);
  record('20261125-120004-aaaa', planOf('upgrade', ['rabbit@elsewhere']), paused);
  expect(unfinishedRun(state, specs.upgrade, here)?.run).toBe('20261125-120001-aaaa');
  expect(unfinishedRun(state, specs.restart, here)?.run).toBe('20261125-120003-aaaa');
});

it('a later finished run closes an unfinished one', () => {
  record('20261125-120000-aaaa', plan, note('killed'));
  record('20261125-120001-aaaa', planOf('restart', plan.members), done);
  expect(unfinishedRun(state, specs.upgrade, here)?.run).toBe('20261125-120000-aaaa');
  record('20261125-120002-aaaa', plan, paused, done);
  expect(unfinishedRun(state, specs.upgrade, here)).toBeUndefined();
});

it('finds no run if nothing was recorded', () => {
  expect(unfinishedRun(join(state, 'never'), specs.upgrade, here)).toBeUndefined();
});

it('says what to do after a write error', () => {
  const journal = new Journal(state, '20261125-120000-aaaa', plan);
  journal.close();
  expect(() => journal.write(note('late'))).toThrow(
    expect.objectContaining({ name: 'FileError', hint: expect.stringContaining('disk space') }),
  );
});

it('refuses the run of a newer rabbitctl until it has ended', () => {
  const file = join(record('r', plan).directory, 'plan.json');
  writeFileSync(file, '{"version":99}');
  expect(() => recordedRuns(state)).toThrow(`a newer rabbitctl wrote ${file}`);
  record('r', plan, event({ event: 'ended', outcome: 'done' }));
  expect(recordedRuns(state)).toEqual([]);
});
