// npm run test:portable: the unit tests that need no POSIX tool, for Windows.
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { posix } from 'node:path';
import { defineConfig } from 'vitest/config';
import { timeLimits } from '../helpers/time-limits.ts';
import { slowUnitFiles } from './tiers.ts';

/** These folders test hosts, the scripts for nodes, the release or the repository. */
const linuxFolders = /^(bench|demo|hosts|lab|machines|man|parity|release|ssh|standalone|surface|upgrade-hosts)\//;

/** A test or its helper starts a program, or uses file modes, links or devices. */
const usesPosix = /child_process|localHost|chmod|symlink|getuid|\.mode\b|\/dev\/|\/proc\/|'sh'|'\/bin\//;

/** These run `cat`, or expect the paths or file errors of POSIX. */
const posixFiles = [
  'commands/backup.test.ts',
  'config/saved-text.test.ts',
  'runs/options/operation-flags.test.ts',
  'runner/tiers.test.ts',
];

/** These cover Windows on purpose. */
const aboutWindows = ['system/platform.test.ts', 'system/windows-words.test.ts'];

function needsPosix(file: string, seen = new Set<string>()): boolean {
  if (!file.startsWith('test/') || seen.has(file) || !existsSync(file)) return false;
  const text = readFileSync(file, 'utf8');
  const imports = [...text.matchAll(/^import (?!type)[^;]*'(\.[^']+)\.ts';/gm)];
  seen.add(file);
  return usesPosix.test(text) || imports.some(([, path]) => needsPosix(posix.join(file, '..', `${path}.ts`), seen));
}

const portable = readdirSync('test', { recursive: true, encoding: 'utf8' })
  .map((file) => file.replaceAll('\\', '/'))
  .filter(
    (file) =>
      file.endsWith('.test.ts') && !linuxFolders.test(file) && ![...slowUnitFiles, ...posixFiles].includes(file),
  )
  .filter((file) => aboutWindows.includes(file) || !needsPosix(`test/${file}`));

export default defineConfig({
  plugins: [
    {
      // The expected texts quote advice for sh. windows-words.test.ts has the other spelling.
      name: 'advice-for-sh',
      transform: (code, id) =>
        /\/src\/text\/advice\.ts$/.test(id) ? code.replaceAll('windows = isWindows', 'windows = false') : undefined,
    },
  ],
  test: {
    include: portable.map((file) => `test/${file}`),
    setupFiles: ['test/runner/without-colour-settings.ts'],
    ...timeLimits,
  },
});
