import type { Host } from '../host.js';
import { aptVersions } from './apt.js';
import { dnfVersions } from './dnf.js';
import { detectPackageManager } from './package-manager.js';

/** Lists the package versions of RabbitMQ that a machine has or can install. Throws like a `PackageManager`. */
export async function availableVersions(host: Host): Promise<readonly string[]> {
  return (await detectPackageManager(host)) === 'apt' ? aptVersions(host) : dnfVersions(host);
}
