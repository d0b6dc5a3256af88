import { CheckFailed, DataError } from '../../../src/errors.ts';
import {
  findVersion,
  type InstalledPackages,
  type PackageManager,
} from '../../../src/machines/packages/package-manager.ts';
import type { Host } from '../../../src/ssh/host.ts';
import { runAsRoot } from '../../../src/ssh/sudo.ts';
import { installer } from './jobs.ts';
import type { SimulatedNode, WorldShape } from './world.ts';

/** A simulated package manager with one package. A half-installed package has no version. */
export function simulatedPackages(host: Host, shape: WorldShape | undefined): PackageManager {
  const installed = async (): Promise<InstalledPackages> => {
    const { stdout } = await host.run([installer, 'installed']);
    const disk = JSON.parse(stdout) as SimulatedNode['disk'] & { readonly rabbitmq: string };
    const version = disk.whole ? disk.version : `${disk.version} (half-installed)`;
    const packages = disk.whole ? [{ name: 'rabbitmq-server', version }] : [];
    return { version, rabbitmq: disk.rabbitmq, installedAt: disk.installedAt, held: disk.held, packages };
  };
  return {
    name: 'apt',
    installed,
    candidate: async (target) => {
      const found = shape?.between === undefined ? shape?.new : findVersion([...shape.between, shape.new], target);
      if (found === undefined) throw new DataError(`rabbitmq-server ${target} is not available`);
      return found;
    },
    erlangOffers: async () => [],
    pinnedDowngrades: async () => [],
    changes: async (to) => [{ name: 'rabbitmq-server', from: (await installed()).version, to }],
    stage: async (version): Promise<undefined> => {
      const { code } = await runAsRoot(host, [installer, 'stage', version], { deadline: 1_800_000 });
      if (code !== 0) throw new CheckFailed(`cannot download ${version}`);
    },
    installArgv: (version) => [installer, 'install', version],
    restoreArgv: (packages) => [installer, 'restore', packages[0]?.version ?? ''],
    wayBack: (packages) => [[installer, 'restore', packages[0]?.version ?? '']],
    hold: async (held) => {
      await runAsRoot(host, [installer, 'hold', String(held)], { deadline: 60_000 });
    },
  };
}
