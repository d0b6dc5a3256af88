// Lets a sweep that takes hours be stopped and continued. CONTRIBUTING.md ("Sweeps") describes RABBITCTL_TEST_JOURNAL.
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import type { Reporter, SerializedError, TestCase, TestModule, TestSpecification, Vitest } from 'vitest/node';

/** One line of the journal. A line without `test` is the result of a whole file. */
interface Entry {
  readonly at: string;
  readonly commit: string;
  readonly file: string;
  readonly test?: string;
  readonly state: string;
  readonly seconds: number;
  readonly errors: readonly string[];
}

/** The files whose last whole run passed. */
export function passedFiles(journal: string | undefined): ReadonlySet<string> {
  const passed = new Set<string>();
  if (!journal || !existsSync(journal)) return passed;
  for (const line of readFileSync(journal, 'utf8').split('\n').filter(Boolean)) {
    const { file, test, state } = JSON.parse(line) as Entry;
    if (state === 'failed') passed.delete(file);
    else if (test === undefined && state === 'passed') passed.add(file);
  }
  return passed;
}

/** `1e51da7d`, followed by a hash of the edits since, if there are any. */
export function currentCommit(): string {
  const git = (...words: string[]) => spawnSync('git', words, { encoding: 'utf8', maxBuffer: 2 ** 28 }).stdout ?? '';
  const commit = git('rev-parse', '--short', 'HEAD').trim() || 'unknown';
  const edits = git('diff', 'HEAD');
  return edits === '' ? commit : `${commit}-${createHash('sha256').update(edits).digest('hex').slice(0, 6)}`;
}

/** Fails a file whose tests passed, but whose run did not: for example, because it skipped a version. */
export function noteFailedRun(journal: string, file: string, reason: string): void {
  const entry: Entry = {
    at: new Date().toISOString(),
    commit: currentCommit(),
    file,
    state: 'failed',
    seconds: 0,
    errors: [reason],
  };
  appendFileSync(journal, `${JSON.stringify(entry)}\n`);
}

/** Appends each result as soon as it is known; vitest prints failures only at the end of a run. */
export class JournalReporter implements Reporter {
  private readonly commit = currentCommit();
  private selectsTests = false;
  private isCancelled = false;

  private readonly journal: string;

  constructor(journal: string) {
    this.journal = journal;
  }

  onInit(vitest: Vitest): void {
    this.selectsTests = vitest.config.testNamePattern !== undefined || Boolean(process.env.RABBITCTL_PARITY_ROWS);
    vitest.onCancel(() => {
      this.isCancelled = true;
    });
  }

  onTestRunStart(specifications: readonly TestSpecification[]): void {
    this.selectsTests ||= specifications.some(({ testLines = [] }) => testLines.length > 0);
  }

  onTestCaseResult(test: TestCase): void {
    const { state, errors = [] } = test.result();
    if (state !== 'passed' && state !== 'failed') return;
    this.append({ file: test.module.relativeModuleId, test: test.fullName, state }, test, errors);
  }

  onTestModuleEnd(module: TestModule): void {
    const isPartial = module.state() === 'passed' && (this.selectsTests || this.isCancelled);
    const errors = [module, ...module.children.allSuites()].flatMap((suite) => suite.errors());
    this.append({ file: module.relativeModuleId, state: isPartial ? 'partial' : module.state() }, module, errors);
  }

  /** An error outside of tests fails its file, or every file of the run if vitest cannot tell which one caused it. */
  onTestRunEnd(modules: readonly TestModule[], errors: readonly SerializedError[]): void {
    for (const module of modules) {
      const own = errors.filter(({ VITEST_TEST_PATH = module.moduleId }) => VITEST_TEST_PATH === module.moduleId);
      if (own.length > 0) this.append({ file: module.relativeModuleId, state: 'failed' }, module, own);
    }
  }

  private append(
    result: Pick<Entry, 'file' | 'test' | 'state'>,
    of: TestCase | TestModule,
    errors: readonly { message: string; stack?: string; diff?: string }[],
  ): void {
    const entry: Entry = {
      at: new Date().toISOString(),
      commit: this.commit,
      ...result,
      seconds: Math.round((of.diagnostic()?.duration ?? 0) / 1000),
      errors: errors.map(({ message, stack, diff }) => [stack ?? message, diff].filter(Boolean).join('\n')),
    };
    appendFileSync(this.journal, `${JSON.stringify(entry)}\n`);
  }
}
