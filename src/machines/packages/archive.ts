import { CheckFailed } from '../../errors.ts';
import { ownInstallation, type PackageManager } from './package-manager.ts';

/** Stands in for the package manager of a broker that runs from an unpacked archive. It only reports the version. */
export function archivePackages(node: string, version: string): PackageManager {
  const refuse = (): never => {
    throw new CheckFailed(`${node} runs from an unpacked archive, which rabbitctl cannot replace`, {
      node,
      hint: ownInstallation,
    });
  };
  const refuseLater = async () => refuse();
  const packages = [{ name: 'rabbitmq', version }];
  return {
    name: 'command',
    installed: async () => ({ version, rabbitmq: version, installedAt: 0, held: false, packages }),
    candidate: refuseLater,
    erlangOffers: refuseLater,
    changes: refuseLater,
    pinnedDowngrades: refuseLater,
    stage: refuseLater,
    hold: refuseLater,
    installArgv: refuse,
    restoreArgv: refuse,
    wayBack: refuse,
  };
}
