import { relative } from 'node:path';
import type { TestSpecification } from 'vitest/node';
import { BaseSequencer } from 'vitest/node';
import { runsTier } from './tiers.ts';

/**
 * Runs the projects in order. Tests without hosts come first to report failures early. Upgrades come last because they
 * change the packages that the project `hosts` expects. Within a project the longest files start first, so that no
 * worker is still running one at the end.
 */
export default class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const others = await super.sort(files);
    const place = ({ moduleId }: TestSpecification): number => {
      const at = longest.findIndex((start) => relative('test', moduleId).startsWith(start));
      return at === -1 ? longest.length : at;
    };
    const turn = ({ project }: TestSpecification): number => projectsInOrder().indexOf(project.name);
    return others.toSorted((one, other) => turn(one) - turn(other) || place(one) - place(other));
  }
}

/** The quick tier has a lab for each of its host files. They start first, so that unit tests run while they wait. */
const projectsInOrder = () =>
  runsTier('ci') ? ['unit-alone', 'unit', 'hosts', 'upgrade'] : ['upgrade', 'hosts', 'unit-alone', 'unit'];

/** Path prefixes of the slow files, longest first. */
const longest = [
  'operations/simulation/rolling.test.ts',
  'release/install.test.ts',
  'upgrade-hosts/matrix-',
  'upgrade-hosts/from-3.13.test.ts',
  'upgrade-hosts/migrated-release.test.ts',
  'upgrade-hosts/install.test.ts',
  'upgrade-hosts/operations-',
  'upgrade-hosts/mirrored-release.test.ts',
  'upgrade-hosts/patch-upgrade.test.ts',
  'upgrade-hosts/kill.test.ts',
  'upgrade-hosts/khepri-release.test.ts',
  'upgrade-hosts/refusals.test.ts',
  'upgrade-hosts/faults.test.ts',
  'upgrade-hosts/apt.test.ts',
  'upgrade-hosts/not-starting.test.ts',
  'parity/commands.test.ts',
  'parity/lists.test.ts',
  'parity/membership.test.ts',
  'parity/plugins.test.ts',
  'hosts/every-tag.test.ts',
  'hosts/examples.test.ts',
  'hosts/migrate-queues',
  'hosts/output.test.ts',
  'standalone/releases.test.ts',
  'hosts/main-job.test.ts',
  'hosts/forget-offline.test.ts',
  'parity/node.test.ts',
  'hosts/doctor.test.ts',
  'hosts/lifecycle.test.ts',
  'hosts/health.test.ts',
  'hosts/local-nodes.test.ts',
];
