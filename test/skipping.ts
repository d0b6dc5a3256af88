import { describe } from 'vitest';

/** Adds to a title what the machine lacks, such as `has no openssl`. The last lines of the report count these reasons. */
export const titled = (title: string, lack: string | undefined): string =>
  lack ? `${title}: skipped, this machine ${lack}` : title;

/** Describes tests that are skipped, with the reason, if the machine lacks something. */
export function describeUnless(lack: string | undefined, title: string, tests: () => void): void {
  describe.skipIf(lack)(titled(title, lack), tests);
}

export const noRoot = process.getuid?.() === 0 ? undefined : 'needs root';
