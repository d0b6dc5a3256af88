import { CheckFailed } from '../../errors.ts';
import type { Host } from '../../ssh/host.ts';
import { apt } from './apt.ts';
import { dnf } from './dnf.ts';
import { packageSystemNames } from './package-system-names.ts';

export type PackageSystemName = (typeof packageSystemNames)[number];

export const packageSystems = { apt, dnf } as const satisfies Record<PackageSystemName, unknown>;

/** `apt or dnf`, for messages. */
export const anyPackageSystem = packageSystemNames.join(' or ');

/** Detects the package manager that installed RabbitMQ. Throws CheckFailed if none did, and the errors of Host.run. */
export async function detectPackageManager(host: Host): Promise<PackageSystemName> {
  const tests = packageSystemNames.map((name) => `if ${packageSystems[name].detect}; then echo ${name}; exit; fi\n`);
  const found = (await host.run(['sh', '-c', tests.join('')], { deadline: 60_000 })).stdout.trim();
  const name = packageSystemNames.find((known) => known === found.split('\n').at(-1));
  if (name !== undefined) return name;
  const problem = `rabbitmq-server is not installed with ${anyPackageSystem} on ${host.name}`;
  throw new CheckFailed(`${problem}${found && ` (it is ${found})`}`, {
    hint: 'For a tarball, a container or another installation, use --packages command with your own commands.',
  });
}

/** Lists the package versions of RabbitMQ that a machine has or can install. Throws like a `PackageManager`. */
export async function availableVersions(host: Host): Promise<readonly string[]> {
  return packageSystems[await detectPackageManager(host)].versions(host);
}
