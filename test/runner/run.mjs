// npm test: runs one tier of test/runner/tiers.ts, or the tests named on the command line. Works in a fresh clone.
// The last line is `N passed, M failed`.
import { spawn } from 'node:child_process';
import { chmodSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { brokerSource, whatToInstall } from '../helpers/programs.mjs';
import { batchScheduling } from './batch-scheduling.mjs';
import { prepare, root } from './prepare.mjs';

// Only a whole tier has a time budget to report.
if (process.argv.length === 2) process.env.RABBITCTL_TESTS_STARTED ??= String(Date.now() / 1000);
if (brokerSource() === undefined) process.stderr.write(whatToInstall());
// `test/runner/sweeps.ts` builds and asks once for all its files.
if (!process.env.RABBITCTL_IS_BUILT) {
  await prepare();
  const { askForTestHosts } = await import('./ask-for-hosts.ts');
  await askForTestHosts().catch((error) => {
    process.stderr.write(`${error.message}\n`);
    process.exit(69);
  });
}
batchScheduling();
const child = spawn(process.execPath, ['node_modules/vitest/vitest.mjs', 'run', ...process.argv.slice(2)], {
  cwd: root,
  env: { ...process.env, TMPDIR: temporaryDirectory() },
  stdio: ['ignore', 'inherit', 'inherit'],
});
process.on('SIGINT', () => child.kill('SIGINT'));
process.on('SIGTERM', () => child.kill('SIGTERM'));
process.on('SIGHUP', () => child.kill('SIGTERM'));
child.once('exit', (code, signal) => {
  process.exitCode = signal === null ? (code ?? 1) : 1;
});

/**
 * Creates a directory that is removed when this process ends. Its name is short because socket paths are limited, and
 * it is world-writable because tests also act as other users.
 */
function temporaryDirectory() {
  const directory = mkdtempSync(join(tmpdir(), 'rt-'));
  chmodSync(directory, 0o1777);
  process.once('exit', () => {
    try {
      rmSync(directory, { recursive: true, force: true, maxRetries: 3 });
    } catch (error) {
      process.stderr.write(`cannot remove ${directory}: ${error.message}\n`);
    }
  });
  return directory;
}
