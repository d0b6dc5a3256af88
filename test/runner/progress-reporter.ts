import type { TestModule, TestSpecification } from 'vitest/node';
import { DefaultReporter } from 'vitest/node';

/** vitest's report without the files and tests that passed. Outside a terminal, a line says how far the run has come. */
export default class ProgressReporter extends DefaultReporter {
  private files = 0;
  private ended = 0;
  private failed = 0;
  private printedAt = Date.now();

  override onTestRunStart(specifications: readonly TestSpecification[]): void {
    super.onTestRunStart(specifications);
    [this.files, this.ended, this.failed] = [specifications.length, 0, 0];
  }

  protected override printTestModule(module: TestModule): void {
    this.ended++;
    if (module.state() === 'failed') {
      this.failed++;
      this.log(`failed: ${module.relativeModuleId}`);
      // A run that is ended early never prints its summary.
      for (const failure of failuresOf(module)) this.log(`  ${failure.replace(/\s+/g, ' ').slice(0, 600)}`);
    }
    if (this.isTTY || Date.now() - this.printedAt < 30_000) return;
    this.printedAt = Date.now();
    this.log(`${this.ended} of ${this.files} files have run, ${this.failed} failed`);
  }
}

/** The errors of a file, of the hooks of its suites, and of its tests. */
function failuresOf(module: TestModule): string[] {
  return [
    ...[module, ...module.children.allSuites()].flatMap((suite) => suite.errors().map((error) => error.message)),
    ...[...module.children.allTests('failed')].map((test) => `${test.fullName}: ${test.result().errors?.[0]?.message}`),
  ];
}
