import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { passedFiles } from './test-journal.js';

const files = {
  'good.test.js': "test('one', () => {}); test('two', () => {});",
  'bad.test.js': "test('one', () => {}); test('two', () => { throw new Error('wrong answer'); });",
  'bad-hook.test.js': "afterAll(() => { throw new Error('no cleanup'); }); test('one', () => {});",
  'vitest.config.js': `import { JournalReporter } from ${JSON.stringify(resolve('test/test-journal.ts'))};
export default { test: { globals: true, reporters: [new JournalReporter(process.env.JOURNAL)] } };`,
};

/** Runs vitest on `files`, and returns the path of its journal. */
function journalOf(...options: string[]): string {
  const root = mkdtempSync(join(tmpdir(), 'journal-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  for (const [name, text] of Object.entries(files)) writeFileSync(join(root, name), text);
  const journal = join(root, 'journal.ndjson');
  const argv = [resolve('node_modules/vitest/vitest.mjs'), 'run', '--no-isolate', ...options];
  spawnSync(process.execPath, argv, { cwd: root, env: { JOURNAL: journal } });
  return journal;
}

test('a later run skips only the files in which every test and hook passed', () => {
  const journal = journalOf();
  expect([...passedFiles(journal)]).toEqual(['good.test.js']);
  expect(readFileSync(journal, 'utf8')).toContain('wrong answer');
  expect(readFileSync(journal, 'utf8')).toContain('no cleanup');
});

test('a run of selected tests completes no file', () => {
  const journal = journalOf('-t', 'one');
  expect(readFileSync(journal, 'utf8')).toContain('"file":"good.test.js","state":"partial"');
  expect([...passedFiles(journal)]).toEqual([]);
});
