import { Defect } from '../errors.js';
import type { PackageManager } from '../ssh/packages/package-manager.js';

/** Detects the package manager on first use, so an unreachable machine fails only then. */
export function lazyPackages(name: PackageManager['name'], find: () => Promise<PackageManager>): PackageManager {
  let detected: PackageManager | undefined;
  let detection: Promise<PackageManager> | undefined;
  const manager = async (): Promise<PackageManager> => {
    detection ??= find().catch((error: unknown) => {
      detection = undefined;
      throw error;
    });
    detected = await detection;
    return detected;
  };
  const requireDetected = (): PackageManager => {
    if (detected === undefined) throw new Defect('the package manager was used before it was detected');
    return detected;
  };
  return {
    get name() {
      return detected?.name ?? name;
    },
    installed: async () => (await manager()).installed(),
    candidate: async (target) => (await manager()).candidate(target),
    changes: async (version) => (await manager()).changes(version),
    stage: async (version, deadline) => (await manager()).stage(version, deadline),
    hold: async (held) => (await manager()).hold(held),
    installArgv: (version) => requireDetected().installArgv(version),
    wayBack: (packages) => requireDetected().wayBack(packages),
    restoreArgv: (packages) => requireDetected().restoreArgv(packages),
  };
}
