import { afterAll, beforeAll, describe } from 'vitest';
import { labUnavailable } from './debian-packages.ts';
import type { Lab } from './lab.ts';
import { repackUnavailable } from './repacked.ts';
import { reportToStderr } from './report.ts';
import { type Started, startLab, type Wanted } from './shared-labs.ts';

/**
 * Describes tests that have their own lab. Starts the lab before the first test, or reuses one that was started by hand
 * with this prefix. `lab()` may be called inside tests and hooks only.
 */
export function withOwnLab(wanted: Wanted, name: string, tests: (lab: () => Lab) => void): void {
  const reason = labUnavailable() ?? repackUnavailable(wanted.suite);
  const title = `${name} (${wanted.suite})${reason ? `: skipped, this machine ${reason}` : ''}`;
  describe.skipIf(reason)(title, () => {
    let started: Started | undefined;
    beforeAll(async () => {
      started = await startLab(wanted, (line) => reportToStderr(`  ${line}`));
      // These tests exist for this one suite, so they fail if it is unavailable.
      if (!started) throw new Error(`${wanted.suite} cannot be had here`);
    });
    afterAll(() => started?.end());
    tests(() => {
      if (!started) throw new Error(`the hosts of ${wanted.suite} are not up`);
      return started.lab;
    });
  });
}
