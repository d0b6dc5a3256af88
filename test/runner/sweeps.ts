// npm run test:sweeps -- [--list] [1/7] [PART-OF-PATH …]. CONTRIBUTING.md ("Sweeps") describes it.

import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, mkdirSync, openSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { askForTestHosts } from './ask-for-hosts.ts';
import { allSweeps, selectSweeps } from './sweep-files.ts';
import { currentCommit, noteFailedRun, passedFiles } from './test-journal.ts';

/** Two cores carry two labs. */
const filesAtOnce = Number(process.env.RABBITCTL_SWEEPS_AT_ONCE ?? 2);
const journal = process.env.RABBITCTL_TEST_JOURNAL || `.cache/sweeps/${currentCommit()}/journal.jsonl`;
const logs = join(dirname(journal), 'logs');
const stopped = new AbortController();
const say = (line: string) => process.stdout.write(`${line}\n`);

await main(process.argv.slice(2)).catch((error: Error) => {
  process.stderr.write(`${error.message}\n`);
  process.exitCode = 2;
});

async function main(argv: readonly string[]): Promise<void> {
  const words = argv.filter((word) => word !== '--list');
  const files = selectSweeps(allSweeps(), words);
  const before = passedFiles(journal);
  if (argv.includes('--list')) {
    for (const file of files) say(`${before.has(file) ? 'passed' : 'to do '}  ${file}`);
    return;
  }
  const narrowing = Object.keys(process.env).find((name) => /^RABBITCTL_(LABS|SUITE|SCHEDULES|PARITY_\w+)$/.test(name));
  if (narrowing) throw new Error(`${narrowing} changes what the sweeps test: unset it, or use npm test -- FILE`);
  const toDo = files.filter((file) => !before.has(file));
  say(`${toDo.length} of ${files.length} files to run; the journal is ${journal}`);
  await askForTestHosts(true);
  mkdirSync(logs, { recursive: true });
  execFileSync(process.execPath, ['release/build.mjs'], { stdio: 'inherit' });
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => stopped.abort());

  const counts = { passed: files.length - toDo.length, failed: 0, skipped: 0 };
  const runInTurn = async () => {
    for (let file = toDo.shift(); file !== undefined && !stopped.signal.aborted; file = toDo.shift()) {
      const result = await runFile(file);
      if (result !== 'stopped') counts[result]++;
    }
  };
  await Promise.all(Array.from({ length: filesAtOnce }, runInTurn));

  const { passed, failed, skipped } = counts;
  const left = files.length - passed - failed - skipped;
  say(`\nOf ${files.length} files, ${skipped} were skipped and ${left} did not run to their end.`);
  if (passed < files.length) say('The same command runs the files that have not passed.');
  say(`${passed} passed, ${failed} failed`);
  process.exitCode = failed + left > 0 || passed === 0 ? 1 : 0;
}

/** Each file has its own process and labs, so that a failure cannot damage the hosts of the next file. */
async function runFile(file: string): Promise<'passed' | 'failed' | 'skipped' | 'stopped'> {
  const started = Date.now();
  const logFile = join(logs, `${file.replaceAll('/', '_')}.log`);
  const log = openSync(logFile, 'w');
  const settings = { RABBITCTL_TIER: 'all', RABBITCTL_TEST_JOURNAL: journal, RABBITCTL_IS_BUILT: '1' };
  const child = spawn(process.execPath, ['test/runner/run.mjs', file], {
    env: { ...process.env, ...settings, RABBITCTL_SCHEDULES: '8' },
    stdio: ['ignore', log, log],
  });
  closeSync(log);
  const stop = () => child.kill('SIGTERM');
  stopped.signal.addEventListener('abort', stop);
  const [code] = await once(child, 'exit');
  stopped.signal.removeEventListener('abort', stop);

  const hasPassed = code === 0 && passedFiles(journal).has(file);
  if (code !== 0 && passedFiles(journal).has(file)) noteFailedRun(journal, file, `see ${logFile}`);
  if (stopped.signal.aborted && !hasPassed) return 'stopped';
  const result = hasPassed ? 'passed' : code === 0 ? 'skipped' : 'failed';
  say(`${result}  ${file} (${Math.round((Date.now() - started) / 1000)} s)${hasPassed ? '' : `: ${logFile}`}`);
  for (const line of readFileSync(logFile, 'utf8').match(/^(failed: | +\d+ because ).*/gm) ?? []) say(`    ${line}`);
  return result;
}
