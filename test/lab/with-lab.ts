import { afterAll, beforeAll, describe, inject } from 'vitest';
import { labUnavailable } from './debian-packages.ts';
import type { Lab } from './lab.ts';
import { repackUnavailable } from './repacked.ts';
import type {} from './shared-labs.ts';
import { type TakenLab, takeLab } from './take-lab.ts';

const { prefixes } = inject('sharedLabs');
/** The first usual suite of each group of tests. */
const overridden = new Map<string, string>();

/**
 * Describes tests that get exclusive use of a suite's shared lab. Skips them if the suite has no lab.
 * Call it in the test file itself, where `neededLabs` looks for it.
 * `lab()` may be called inside tests and hooks only. Tests that change brokers begin with `lab().reset()`.
 */
export function withLab(usual: string, name: string, tests: (lab: () => Lab) => void): void {
  const suite = process.env.RABBITCTL_SUITE ?? usual;
  // With RABBITCTL_SUITE, a loop over suites would repeat the same tests.
  if (suite !== usual && (overridden.get(name) ?? usual) !== usual) return;
  if (suite !== usual) overridden.set(name, usual);
  const labs = sharedLabs(suite);
  const title = `${name} (${suite})${labs.length > 0 ? '' : `: skipped, this machine ${lacksHosts(suite)}`}`;
  describe.skipIf(labs.length === 0)(title, () => {
    let taken: TakenLab | undefined;
    beforeAll(async () => {
      taken = await takeLab(labs);
    });
    // afterAll hooks run in reverse order, so the tests' own hooks run before this one.
    afterAll(() => taken?.release());
    tests(() => {
      if (taken === undefined) throw new Error(`the hosts of ${suite} are for tests and hooks alone`);
      return taken.lab;
    });
  });
}

/** The prefixes of a suite's shared labs, for `takeLab`. */
export const sharedLabs = (suite: string): readonly string[] => prefixes[suite] ?? [];

/** Why there are no hosts of a suite. */
export const lacksHosts = (suite: string): string =>
  labUnavailable() ?? repackUnavailable(suite) ?? 'has no such hosts';
