import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { passedFiles } from './test-journal.ts';

const files = {
  'good.test.js': "test('one', () => {}); test('two', () => {});",
  'bad.test.js': "test('one', () => {}); test('two', () => { throw new Error('wrong answer'); });",
  'bad-hook.test.js': "afterAll(() => { throw new Error('no cleanup'); }); test('one', () => {});",
  'stray-error.test.js':
    "test('one', async () => { Promise.reject(new Error('stray')); await new Promise((done) => setTimeout(done, 50)); });",
  'vitest.config.js': `import { JournalReporter } from ${JSON.stringify(resolve('test/runner/test-journal.ts'))};
export default { test: { globals: true, reporters: [new JournalReporter(process.env.JOURNAL)] } };`,
};

/** Runs vitest on `files`, and returns the path of its journal. */
function journalOf(options: string[] = [], env = {}): string {
  const root = mkdtempSync(join(tmpdir(), 'journal-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  for (const [name, text] of Object.entries(files)) writeFileSync(join(root, name), text);
  const journal = join(root, 'journal.ndjson');
  const argv = [resolve('node_modules/vitest/vitest.mjs'), 'run', '--no-isolate', ...options];
  spawnSync(process.execPath, argv, { cwd: root, env: { ...env, JOURNAL: journal } });
  return journal;
}

test('a later run skips only the files in which every test and hook passed', () => {
  const journal = journalOf();
  expect([...passedFiles(journal)]).toEqual(['good.test.js']);
  expect(readFileSync(journal, 'utf8')).toContain('wrong answer');
  expect(readFileSync(journal, 'utf8')).toContain('no cleanup');
  expect(readFileSync(journal, 'utf8')).toContain('stray');
});

test.each([
  ['name', ['-t', 'one'], {}],
  ['line', ['good.test.js:1'], {}],
  ['parity row', [], { RABBITCTL_PARITY_ROWS: 'one' }],
])('a run that selects tests by %s completes no file', (_, options, env) => {
  const journal = journalOf(options, env);
  expect(readFileSync(journal, 'utf8')).toContain('"file":"good.test.js","state":"partial"');
  expect([...passedFiles(journal)]).toEqual([]);
});

test('a continued sweep skips only the files that passed whole and have not failed since', () => {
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
