import { describe, type TestContext } from 'vitest';
import { lacks } from './programs.mjs';

/** Adds to a title what the machine lacks, such as `has no openssl`. The last lines of the report count these reasons. */
export const titled = (title: string, lack: string | undefined): string =>
  lack ? `${title}: skipped, this machine ${lack}` : title;

/** Describes tests that are skipped, with the reason, if the machine lacks something. */
export function describeUnless(lack: string | undefined, title: string, tests: () => void): void {
  describe.skipIf(lack)(titled(title, lack), tests);
}

export const noRoot = process.getuid?.() === 0 ? undefined : 'needs root';

/** Skips the running test, with the reason, if one of these programs is missing. */
export function skipWithout({ skip }: Pick<TestContext, 'skip'>, ...programs: readonly string[]): void {
  const lack = lacks(...programs);
  if (lack) skip(`this machine ${lack}`);
}
