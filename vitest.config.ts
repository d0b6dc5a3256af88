import { readdirSync, readFileSync, statSync } from 'node:fs';
import { relative } from 'node:path';
import { defineConfig } from 'vitest/config';
import { parseCLI } from 'vitest/node';
import { timeLimits } from './test/helpers/time-limits.ts';
import LongestFirst from './test/runner/longest-first.ts';
import { JournalReporter, passedFiles } from './test/runner/test-journal.ts';
import { runsTier, slowUnitFiles, tierOf } from './test/runner/tiers.ts';

const { filter: paths } = parseCLI(['vitest', ...process.argv.slice(2)]);
// Workers inherit the variable.
process.env.RABBITCTL_TIER ||= paths.length > 0 ? 'ci' : 'quick';

/** Files named on the command line, whole or in part, run in any tier. A folder runs only the current tier's files. */
const namedFiles = paths
  .filter((path) => !statSync(path, { throwIfNoEntry: false })?.isDirectory())
  .map((path) => relative('.', path.replace(/:\d+$/, '')));
const journal = process.env.RABBITCTL_TEST_JOURNAL;
const passed = passedFiles(journal);
const isSelected = (file: string): boolean =>
  !passed.has(file) && (runsTier(tierOf(file)) || namedFiles.some((name) => file.includes(name)));

const withHosts = ['test/lab', 'test/parity', 'test/hosts', 'test/standalone'].flatMap(testsIn);

/** These files mock modules, listen to the process or end it. Each gets its own process, which costs half a second. */
const withOwnProcess = [
  'test/release/**/*.test.ts',
  'test/ssh/**/*.test.ts',
  'test/machines/**/*.test.ts',
  'test/checks/preflight/versions.test.ts',
  'test/operations/trial.test.ts',
  ...['amqp', 'api', 'cli', 'doctor', 'operations', 'runs'].flatMap((folder) =>
    testsIn(`test/${folder}`).filter((file) => /\b(vi|process)\./.test(readFileSync(file, 'utf8'))),
  ),
  ...['commands', 'definitions'].flatMap((folder) =>
    testsIn(`test/${folder}`).filter((file) => readFileSync(file, 'utf8').includes('vi.mock(')),
  ),
];

const leftToCi = runsTier('ci') ? [] : slowUnitFiles.map((file) => `test/${file}`);

const upgrades = testsIn('test/upgrade-hosts');

/** Three workers on two cores, because host tests often wait. One if RABBITCTL_LABS is set, which may name a single lab. */
const maxWorkers = process.env.RABBITCTL_LABS === undefined ? 3 : 1;

export default defineConfig({
  test: {
    setupFiles: ['test/runner/without-colour-settings.ts', 'test/runner/without-earlier-containers.ts'],
    reporters: [
      './test/runner/progress-reporter.ts',
      './test/runner/count-reporter.ts',
      ...(journal ? [new JournalReporter(journal)] : []),
    ],
    // All projects share the workers, so that no worker waits for a project's last file. `LongestFirst` sets the order.
    maxWorkers,
    sequence: { sequencer: LongestFirst },
    // `npm run coverage`. It sees only code that runs in a test's own process, so not the built program of the host tests.
    coverage: { include: ['src/**/*.ts'], reporter: ['text-summary', 'html'], reportOnFailure: true },
    projects: [
      {
        extends: true,
        test: {
          name: 'unit',
          include: ['test/**/*.test.ts'],
          exclude: [...withOwnProcess, ...withHosts, ...upgrades, ...leftToCi],
          isolate: false,
          ...timeLimits,
        },
      },
      {
        extends: true,
        test: {
          name: 'unit-alone',
          include: withOwnProcess,
          exclude: leftToCi,
          globalSetup: ['test/ssh/sshd-installed.ts'],
          ...timeLimits,
        },
      },
      {
        extends: true,
        test: {
          name: 'hosts',
          include: withHosts.filter(isSelected),
          globalSetup: ['test/ssh/sshd-installed.ts', 'test/lab/shared-labs.ts'],
          testTimeout: 1_200_000,
          hookTimeout: 1_800_000,
        },
      },
      {
        extends: true,
        test: {
          name: 'upgrade',
          include: upgrades.filter(isSelected),
          globalSetup: ['test/ssh/sshd-installed.ts', 'test/lab/shared-labs.ts'],
          testTimeout: 1_200_000,
          hookTimeout: 1_800_000,
        },
      },
    ],
  },
});

function testsIn(folder: string): readonly string[] {
  const files = readdirSync(folder, { recursive: true, encoding: 'utf8' });
  return files.filter((file) => file.endsWith('.test.ts')).map((file) => `${folder}/${file}`);
}
