import type { Reporter, TestCase, TestModule, TestRunEndReason } from 'vitest/node';
import { labUnavailable } from '../lab/debian-packages.ts';
import { budgets, currentTier, runsTier } from './tiers.ts';

/**
 * Prints the final summary: failures, the slowest files, the number of parity rows, and last the line
 * `N passed, M failed`.
 */
export default class CountReporter implements Reporter {
  onTestRunEnd(modules: readonly TestModule[], errors: readonly unknown[], reason: TestRunEndReason): void {
    let passed = 0;
    let failed = errors.length;
    const skipped: (string | undefined)[] = [];
    const rows: string[] = [];
    const failures = errors.map((error) => `outside of tests: ${(error as Error).message}`);
    const differences = new Set<number>();
    for (const module of modules) {
      for (const suite of [module, ...module.children.allSuites()]) {
        if (suite.state() === 'failed' && suite.errors().length > 0) failed++;
        for (const error of suite.errors()) failures.push(`${module.relativeModuleId}: ${error.message}`);
      }
      for (const test of module.children.allTests()) {
        const { state, errors: thrown = [] } = test.result();
        const { parity, difference } = test.meta();
        if (parity !== undefined) rows.push(parity);
        if (difference !== undefined) differences.add(difference);
        if (state === 'passed') passed++;
        else if (state === 'failed') {
          failed++;
          failures.push(`${module.relativeModuleId}: ${test.fullName}: ${thrown[0]?.message}`);
        } else skipped.push(lackOf(test));
      }
    }
    if (mustRunHosts()) {
      for (const lack of new Set(skipped.filter((lack) => lack !== undefined && !isBeyondLabs(lack)))) {
        failed++;
        failures.push(`tests on real nodes were skipped because ${lack}`);
        process.exitCode = 1;
      }
    }
    // A failed setup produces no failed test to count.
    if (reason === 'failed' && failed === 0) failed = 1;
    // Prints on exit, so that this follows the default reporter's summary in either order of reporters.
    process.once('exit', () => {
      for (const line of failures) process.stdout.write(`failed: ${line.replace(/\s+/g, ' ').slice(0, 600)}\n`);
      if (modules.length > 10) process.stdout.write(`\n${slowestFiles(modules)}\n`);
      if (rows.length > 0) process.stdout.write(`\nparity: ${parityLine(rows, differences.size)}\n`);
      if (skipped.length > 0) process.stdout.write(`\n${skippedLines(skipped)}\n`);
      process.stdout.write(`\nreal nodes: ${realNodesLine(modules)}\n${wallTimeLine()}\n`);
      process.stdout.write(`\n${passed} passed, ${failed} failed\n`);
    });
  }
}

/** What the machine lacks for a skipped test. `withLab` and its like put it into the name, a parity row into the note. */
function lackOf(test: TestCase): string | undefined {
  const result = test.result();
  if (result.state === 'skipped' && result.note?.startsWith('this machine ')) return result.note;
  return /: skipped, (this machine .*?)(?: > |$)/.exec(test.fullName)?.[1];
}

/** From the tier `ci` on, a machine that can run hosts must run them all, unless the user has chosen the labs. */
const mustRunHosts = (): boolean =>
  runsTier('ci') && process.env.RABBITCTL_LABS === undefined && labUnavailable() === undefined;

/** No test installs these, and many who can run hosts do not have them. */
const isBeyondLabs = (lack: string): boolean => /cgroup v1|x86-64|chromium|pwsh|user namespaces/.test(lack);

function skippedLines(lacks: readonly (string | undefined)[]): string {
  const count = (lack: string) => lacks.filter((other) => other === lack).length;
  const lines = [...new Set(lacks)].flatMap((lack) => (lack ? `  ${count(lack)} because ${lack}` : []));
  return [`${lacks.length} skipped`, ...lines].join('\n');
}

function realNodesLine(modules: readonly TestModule[]): string {
  const hasRun = (test: TestCase) => ['passed', 'failed'].includes(test.result().state);
  const ran = modules.filter((module) => [...module.children.allTests()].some(hasRun));
  const reason = labUnavailable();
  if (!reason && ran.some(({ project }) => ['hosts', 'upgrade'].includes(project.name))) return 'tests ran on hosts';
  const why = reason ? `; for hosts with SSH, this machine ${reason}` : '';
  const demo = ran.find(({ relativeModuleId }) => relativeModuleId === 'test/demo/story.test.ts');
  if (demo === undefined) return `none ran${why}`;
  return `${demo.ok() ? 'three brokers ran the demo' : 'the demo failed'}${why}`;
}

/** For a whole tier, `.ci/run` or `test/runner/run.mjs` gives the start time, in seconds since 1970. */
function wallTimeLine(): string {
  const started = process.env.RABBITCTL_TESTS_STARTED;
  const minutes = (started ? Date.now() / 1000 - Number(started) : process.uptime()) / 60;
  const line = `wall time: ${minutes.toFixed(1)} min (tier ${currentTier()})`;
  const budget = budgets[currentTier()];
  if (!started || budget === undefined) return line;
  return `${line}, ${minutes > budget ? 'OVER' : 'within'} the budget of ${budget} min on two idle cores`;
}

function parityLine(rows: readonly string[], differences: number): string {
  const failed = rows.filter((row) => row === 'failed').length;
  return `${rows.length} rows, ${rows.length - failed} passed, ${differences} differences documented`;
}

/** Lists the total seconds per project and the slowest files, including their hooks. */
function slowestFiles(modules: readonly TestModule[]): string {
  const times = modules.map((module) => ({
    project: module.project.name,
    file: module.relativeModuleId,
    seconds: secondsOf(module),
  }));
  const projects = new Map<string, number>();
  for (const { project, seconds } of times) projects.set(project, (projects.get(project) ?? 0) + seconds);
  const sums = [...projects].map(([project, seconds]) => `${project} ${Math.round(seconds)} s`);
  const slowest = times.toSorted((one, other) => other.seconds - one.seconds).slice(0, 15);
  return [
    `time of all files by project: ${sums.join(', ')}; the slowest files:`,
    ...slowest.map(({ file, seconds }) => `${seconds.toFixed(0).padStart(6)} s  ${file}`),
  ].join('\n');
}

function secondsOf(module: TestModule): number {
  const { duration, collectDuration, setupDuration } = module.diagnostic();
  return (duration + collectDuration + setupDuration) / 1000;
}
