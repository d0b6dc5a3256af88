import { readFileSync } from 'node:fs';
import type { TestProject } from 'vitest/node';
import { SuiteUnavailable } from './base-system.js';
import { labUnavailable } from './debian-packages.js';
import { findLab, type Lab, upLab } from './lab.js';
import { readRecord } from './lab-record.js';
import { neededLabs } from './needed-labs.js';
import { type Report, reportToStderr, stopwatch } from './report.js';

/** Describes the shared hosts to the tests; read it with `withLab`. */
export interface SharedLabs {
  /** Prefixes by suite. */
  readonly prefixes: Readonly<Record<string, readonly string[]>>;
  /** Why there are none, by suite or for all. */
  readonly reason: string;
}

declare module 'vitest' {
  export interface ProvidedContext {
    sharedLabs: SharedLabs;
  }
}

/** One suite, how many hosts, and their prefix: `bookworm:3:b`. */
export interface Wanted {
  readonly suite: string;
  readonly hosts: number;
  readonly prefix: string;
  /** Always new hosts, without RabbitMQ. */
  readonly bare?: boolean;
}

/** Vitest calls this for each project with hosts before the first test, and what it returns after the last. */
export default async function setup({ vitest }: TestProject): Promise<(() => Promise<void>) | undefined> {
  // All projects see what the root provides, so the first call starts the labs for all.
  const root = vitest.getRootProject();
  if (root.getProvidedContext().sharedLabs !== undefined) return undefined;
  const sources = vitest.state.getPaths().map((file) => readFileSync(file, 'utf8'));
  const withSharedLabs = sources.filter((source) => /\/(with-lab|describe-rows)\.js'/.test(source));
  return startShared(root, process.env.RABBITCTL_LABS ?? neededLabs(withSharedLabs));
}

/** `bookworm:3:b,trixie:3:t`: suites, how many hosts, and their prefixes; empty means none. */
async function startShared(project: TestProject, labs: string): Promise<() => Promise<void>> {
  const reason = labUnavailable();
  if (reason) {
    reportToStderr(`tests with hosts are skipped: this machine ${reason}`);
    project.provide('sharedLabs', { prefixes: {}, reason });
    return async () => {};
  }
  const seconds = stopwatch();
  const report: Report = (line) => reportToStderr(`  ${line}`);
  const outcomes = await Promise.allSettled(wantedLabs(labs).map((wanted) => startLab(wanted, report)));
  const started = outcomes.flatMap((outcome) => (outcome.status === 'fulfilled' ? (outcome.value ?? []) : []));
  const down = async () => {
    await Promise.all(started.map(({ end }) => end()));
  };
  const failure = outcomes.find((outcome) => outcome.status === 'rejected');
  if (failure) {
    await down();
    throw failure.reason;
  }
  report(`${started.reduce((sum, { lab }) => sum + lab.hosts.length, 0)} hosts are up (${seconds()})`);
  const prefixes = Object.fromEntries(
    started.map(({ lab: { suite } }) => [
      suite,
      started.filter(({ lab }) => lab.suite === suite).map(({ lab }) => lab.prefix),
    ]),
  );
  project.provide('sharedLabs', { prefixes, reason: 'has no such hosts' });
  return down;
}

function wantedLabs(labs: string): Wanted[] {
  return labs
    .split(',')
    .filter((text) => text !== '')
    .map((text) => {
      const [suite = '', hosts = '3', prefix = suite.slice(0, 2)] = text.split(':');
      return { suite, hosts: Number(hosts), prefix };
    });
}

export interface Started {
  readonly lab: Lab;
  /** Takes down what was started for this; a lab started by hand stays up. */
  readonly end: () => Promise<void>;
}

/**
 * The lab with this prefix if this process or somebody by hand has started one, else a new one; undefined where the suite
 * cannot be had.
 */
export async function startLab(
  { suite, hosts, prefix, bare = false }: Wanted,
  report: Report,
): Promise<Started | undefined> {
  const record = readRecord(prefix);
  const lab = findLab(prefix);
  if (!bare && lab && record?.suite === suite && record.hosts.length >= hosts) {
    // This process has started it already, and takes it down.
    if (record.owner?.pid === process.pid) return { lab, end: async () => {} };
    if (!record.owner) {
      report(`${prefix}: the lab started by hand is used, and stays up`);
      await lab.reset();
      return { lab, end: async () => {} };
    }
  }
  try {
    const fresh = await upLab({ suite, hosts, prefix: lab ? freePrefix(prefix) : prefix, bare, report });
    if (!bare) await Promise.all(fresh.hosts.map((host) => host.calmTools()));
    return { lab: fresh, end: fresh.down };
  } catch (error) {
    if (!(error instanceof SuiteUnavailable)) throw error;
    report(error.message);
    return undefined;
  }
}

/** Another lab has this name, for example from another test run. */
function freePrefix(prefix: string): string {
  return readRecord(prefix) ? freePrefix(`${prefix}${prefix[0]}`) : prefix;
}
