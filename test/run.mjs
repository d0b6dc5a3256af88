// npm test: one tier of test/tiers.ts, or what the command line names; from a fresh clone on.
// The last line is `N passed, M failed`.
import { spawn } from 'node:child_process';
import { chmodSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { largerPages } from './larger-pages.mjs';
import { prepare, root } from './prepare.mjs';

// Only a whole tier has a time budget to report.
if (process.argv.length === 2) process.env.RABBITCTL_TESTS_STARTED ??= String(Date.now() / 1000);
await prepare();
process.once('exit', largerPages());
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

/** Removed when this process ends. The name is short because socket paths are limited, and tests also act as other users. */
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
