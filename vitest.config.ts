import { readdirSync, readFileSync, statSync } from 'node:fs';
import { relative } from 'node:path';
import { defineConfig } from 'vitest/config';
import { parseCLI } from 'vitest/node';
import LongestFirst from './test/longest-first.js';
import { runsTier, tierOf } from './test/tiers.js';

const { filter: paths } = parseCLI(['vitest', ...process.argv.slice(2)]);
// Workers inherit the variable.
process.env.RABBITCTL_TIER ||= paths.length > 0 ? 'ci' : 'quick';

/** Files, or parts of their names, on the command line. They run whatever their tier; a folder selects within the tier. */
const namedFiles = paths
  .filter((path) => !statSync(path, { throwIfNoEntry: false })?.isDirectory())
  .map((path) => relative('.', path.replace(/:\d+$/, '')));
const isSelected = (file: string): boolean => runsTier(tierOf(file)) || namedFiles.some((name) => file.includes(name));

const withHosts = ['test/lab', 'test/parity', 'test/hosts', 'test/standalone'].flatMap(testsIn);

/** Each file in a process of its own, which takes half a second: they mock modules, listen to the process or end it. */
const withOwnProcess = [
  'test/release/**/*.test.ts',
  'test/ssh/**/*.test.ts',
  ...['api', 'cli', 'operations'].flatMap((folder) =>
    testsIn(`test/${folder}`).filter((file) => /\b(vi|process)\./.test(readFileSync(file, 'utf8'))),
  ),
];

const upgrades = testsIn('test/upgrade-hosts');

/**
 * One more than two cores, for tests with hosts also wait: for brokers, statistics, soaks. Of hosts that somebody names there may
 * be one set alone.
 */
const maxWorkers = process.env.RABBITCTL_LABS === undefined ? 3 : 1;

export default defineConfig({
  test: {
    setupFiles: ['test/without-colour-settings.ts'],
    reporters: ['default', './test/count-reporter.ts'],
    // One group of all projects, so that no worker waits for the last file of a project; `LongestFirst` says in which order they run.
    maxWorkers,
    sequence: { sequencer: LongestFirst },
    projects: [
      {
        extends: true,
        test: {
          name: 'unit',
          include: ['test/**/*.test.ts'],
          exclude: [...withOwnProcess, ...withHosts, ...upgrades],
          isolate: false,
          testTimeout: 60_000,
          hookTimeout: 60_000,
        },
      },
      {
        extends: true,
        test: {
          name: 'unit-alone',
          include: withOwnProcess,
          globalSetup: ['test/ssh/sshd-installed.ts'],
          testTimeout: 60_000,
          hookTimeout: 60_000,
        },
      },
      {
        extends: true,
        test: {
          name: 'hosts',
          include: withHosts.filter(isSelected),
          globalSetup: ['test/lab/shared-labs.ts'],
          testTimeout: 1_200_000,
          hookTimeout: 1_800_000,
        },
      },
      {
        extends: true,
        test: {
          name: 'upgrade',
          include: upgrades.filter(isSelected),
          globalSetup: ['test/lab/shared-labs.ts'],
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
