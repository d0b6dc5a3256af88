import { readdirSync, readFileSync } from 'node:fs';
import { defineConfig } from 'vitest/config';
import LongestFirst from './test/longest-first.js';

const withHosts = [
  'test/lab/**/*.test.ts',
  'test/parity/**/*.test.ts',
  'test/hosts/**/*.test.ts',
  'test/standalone/**/*.test.ts',
];

/** Each file in a process of its own, which takes half a second: they mock modules, listen to the process or end it. */
const withOwnProcess = [
  'test/release/**/*.test.ts',
  'test/ssh/**/*.test.ts',
  ...['api', 'cli', 'operations'].flatMap((folder) =>
    testsIn(`test/${folder}`).filter((file) => /\b(vi|process)\./.test(readFileSync(file, 'utf8'))),
  ),
];

const upgrades = ['test/upgrade-hosts/**/*.test.ts'];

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
          include: withHosts,
          // `npm run test:hosts:all`: the brokers that it starts are those of test/hosts/local-nodes.test.ts.
          exclude: process.env.RABBITCTL_HOSTS_ALL === '1' ? [] : ['test/lab/local-brokers.test.ts'],
          globalSetup: ['test/lab/shared-labs.ts'],
          testTimeout: 1_200_000,
          hookTimeout: 1_800_000,
        },
      },
      {
        extends: true,
        test: {
          name: 'upgrade',
          include: upgrades,
          // `npm run test:upgrade:all`, which takes hours. What the hosts themselves can do shows in the other tests, too.
          exclude:
            process.env.RABBITCTL_UPGRADE_ALL === '1'
              ? []
              : [
                  'test/upgrade-hosts/matrix.test.ts',
                  'test/upgrade-hosts/operations.test.ts',
                  'test/upgrade-hosts/lab-*.test.ts',
                ],
          globalSetup: ['test/lab/upgrade-lab.ts'],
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
