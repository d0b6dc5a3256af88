import { readFileSync } from 'node:fs';
import type { TestProject } from 'vitest/node';
import { SuiteUnavailable } from './base-system.ts';
import { labUnavailable } from './debian-packages.ts';
import { findLab, type Lab, upLab } from './lab.ts';
import { readRecord } from './lab-record.ts';
import { neededLabs } from './needed-labs.ts';
import { type Report, reportToStderr, stopwatch } from './report.ts';

/** Describes the shared hosts to the tests; read it with `withLab`. */
export interface SharedLabs {
  /** Prefixes by suite. */
  readonly prefixes: Readonly<Record<string, readonly string[]>>;
}

declare module 'vitest' {
  export interface ProvidedContext {
    sharedLabs: SharedLabs;
  }
}

/** A suite, a number of hosts and their prefix: `bookworm:3:b`. */
export interface Wanted {
  readonly suite: string;
  readonly hosts: number;
  readonly prefix: string;
  /** Always starts new hosts, without RabbitMQ. */
  readonly bare?: boolean;
}

/** Vitest calls this before the first test of each project with hosts, and the returned function after the last. */
export default async function setup({ vitest }: TestProject): Promise<(() => Promise<void>) | undefined> {
  // All projects see what the root provides, so the first call starts the labs for all.
  const root = vitest.getRootProject();
  if (root.getProvidedContext().sharedLabs !== undefined) return undefined;
  const sources = vitest.state.getPaths().map((file) => readFileSync(file, 'utf8'));
  const withSharedLabs = sources.filter((source) => /\/(with-lab|describe-rows)\.ts'/.test(source));
  return startShared(root, process.env.RABBITCTL_LABS ?? neededLabs(withSharedLabs));
}

/** `labs` is a list of SUITE:HOSTS:PREFIX, such as `bookworm:3:b,trixie:3:t`. It may be empty. */
async function startShared(project: TestProject, labs: string): Promise<() => Promise<void>> {
  const reason = labUnavailable();
  if (reason) {
    reportToStderr(`tests with hosts are skipped: this machine ${reason}`);
    project.provide('sharedLabs', { prefixes: {} });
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
  project.provide('sharedLabs', { prefixes });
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
  /** Takes the lab down if this call started it. A lab started by hand stays up. */
  readonly end: () => Promise<void>;
}

/**
 * Reuses the lab with this prefix if this process or the user started it; otherwise starts a new one. Returns undefined
 * if the suite is unavailable.
 */
export async function startLab(
  { suite, hosts, prefix, bare = false }: Wanted,
  report: Report,
): Promise<Started | undefined> {
  const record = readRecord(prefix);
  const lab = findLab(prefix);
  if (!bare && lab && record?.suite === suite && record.hosts.length >= hosts) {
    // An earlier call in this process started the lab and will take it down.
    if (record.owner?.pid === process.pid) return { lab, end: async () => {} };
    if (!record.owner) {
      report(`${prefix}: the lab started by hand is used, and stays up`);
      await lab.reset();
      return { lab, end: async () => {} };
    }
  }
  try {
    const fresh = await upLab({ suite, hosts, prefix, extendsPrefix: true, bare, report });
    if (!bare) await Promise.all(fresh.hosts.map((host) => host.calmTools()));
    return { lab: fresh, end: fresh.down };
  } catch (error) {
    if (!(error instanceof SuiteUnavailable)) throw error;
    report(error.message);
    return undefined;
  }
}
