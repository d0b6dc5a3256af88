import { askForHosts } from '../lab/consent.ts';
import { labPackages, labUnavailable } from '../lab/debian-packages.ts';
import { runsTier } from './tiers.ts';

/** Asks for all that the tier `quick` installs. Throws if a higher tier was asked for, and would lose its hosts. */
export async function askForTestHosts(needsHosts = runsTier('ci')): Promise<void> {
  if (labUnavailable()) return;
  await askForHosts(Object.values(labPackages).flat());
  const reason = labUnavailable();
  if (reason && needsHosts) throw new Error(`this tier needs hosts, but this machine ${reason}`);
}
