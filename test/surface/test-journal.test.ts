import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { passedFiles } from '../test-journal.js';

test('a continued sweep skips only the files that passed whole and have not failed since', ({ onTestFinished }) => {
  const directory = mkdtempSync(join(tmpdir(), 'journal-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const journal = join(directory, 'journal');
  expect([...passedFiles(journal)]).toEqual([]);
  const entries = [
    { file: 'fixed', state: 'failed' },
    { file: 'fixed', state: 'passed' },
    { file: 'broken', state: 'passed' },
    { file: 'broken', test: 'one', state: 'failed' },
    { file: 'interrupted', test: 'one', state: 'passed' },
    { file: 'filtered', state: 'partial' },
    { file: 'without hosts', state: 'skipped' },
  ];
  writeFileSync(journal, entries.map((entry) => `${JSON.stringify(entry)}\n`).join(''));
  expect([...passedFiles(journal)]).toEqual(['fixed']);
});
