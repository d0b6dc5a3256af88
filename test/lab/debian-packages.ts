import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { lacks } from '../helpers/programs.mjs';
import { run, tryRun } from './child-process.ts';
import { withLock } from './lock.ts';
import { effectOfInstalling } from './own-apt.ts';
import { labRoot } from './places.ts';
import { type Report, reportToStderr } from './report.ts';

/** What the demo and the tier `quick` install, so that one question can cover it. */
export const labPackages = {
  hosts: ['mmdebstrap', 'systemd-container', 'iproute2', 'openssh-client', 'openssl', 'procps'],
  repacking: ['dpkg-dev', 'dpkg-repack', 'fakeroot'],
  sshd: ['openssh-server', 'openssh-client', 'openssl', 'procps'],
  manPages: ['mandoc', 'groff-base'],
} as const;

/** Why hosts cannot be started on this machine; undefined when they can. */
export function labUnavailable(): string | undefined {
  if (process.platform !== 'linux') return 'needs Linux';
  if (process.getuid?.() !== 0) return 'needs root';
  if (!existsSync('/etc/os-release')) return 'needs Debian';
  if (!/^ID="?debian"?$/m.test(readFileSync('/etc/os-release', 'utf8'))) return 'needs Debian';
  // Root in an unprivileged container is not enough.
  if (spawnSync('unshare', ['--mount', '--net', 'true']).status !== 0) return 'needs a root that may mount';
  // `askForHosts` sets these.
  return installRefusal([]) ?? process.env.RABBITCTL_NO_HOSTS;
}

/** What root may do with this machine's packages. Undefined means `yes`, after a question on a terminal. */
export function installSetting(): 'no' | 'yes' | 'upgrade' | undefined {
  const value = process.env.RABBITCTL_INSTALL || undefined;
  if (value === undefined || value === 'no' || value === 'yes' || value === 'upgrade') return value;
  throw new Error(`RABBITCTL_INSTALL is "${value}"; expected no, yes or upgrade`);
}

/** Why an installation that upgrades these packages is not allowed; undefined when it is. */
export function installRefusal(upgraded: readonly string[]): string | undefined {
  if (installSetting() === 'no') return 'needs your consent to install packages';
  if (upgraded.length === 0 || installSetting() === 'upgrade') return undefined;
  return `needs an upgrade of ${upgraded.join(', ')}, which RABBITCTL_INSTALL=upgrade allows`;
}

/** Names and installs those of the packages that are missing. Throws if that needs an upgrade that is not allowed. */
export function installMissing(packages: readonly string[], report: Report): Promise<void> {
  return withLock(join(labRoot, 'apt.lock'), async () => {
    const missing = await missingPackages(packages);
    if (missing.length === 0) return;
    await install(missing).catch(async () => {
      // Package lists may be absent or older than the mirror.
      report('updating the package lists');
      await run(['apt-get', 'update', '-q']);
      await install(missing);
    });
  });
}

/** Installs packages without starting the service of the first, now or at the next boot. */
export async function installWithoutStarting(
  packages: readonly string[],
  service: string,
  report: Report,
): Promise<void> {
  const policy = '/usr/sbin/policy-rc.d';
  const missing = await missingPackages(packages);
  if (missing.length === 0) return;
  const ours = !existsSync(policy);
  // Exit code 101 forbids package scripts to start services.
  if (ours) writeFileSync(policy, '#!/bin/sh\nexit 101\n', { mode: 0o755 });
  try {
    await installMissing(packages, report);
  } finally {
    if (ours) rmSync(policy);
  }
  // A service that was installed before is the user's.
  if (missing[0] === packages[0] && !lacks('systemctl')) await tryRun(['systemctl', 'disable', service]);
}

/** Returns a directory with the files of a package, without installing it. */
export async function unpackedPackage(name: string): Promise<string> {
  const directory = join(labRoot, name);
  await withLock(join(labRoot, 'apt.lock'), async () => {
    if (existsSync(join(directory, 'usr'))) return;
    mkdirSync(directory, { recursive: true });
    const unpack = ['sh', '-ec', 'cd "$1"; apt-get download -q "$2"; dpkg-deb -x "$2"_*.deb .', 'sh', directory, name];
    if ((await tryRun(unpack)).code === 0) return;
    // Package lists may be absent or older than the mirror.
    await run(['apt-get', 'update', '-q']);
    await run(unpack);
  });
  return directory;
}

export async function missingPackages(packages: readonly string[]): Promise<readonly string[]> {
  const format = '--showformat=${Package} ${db:Status-Status}\\n';
  const states = (await tryRun(['dpkg-query', '--show', format, ...packages])).stdout.split('\n');
  return packages.filter((name) => !states.includes(`${name} installed`));
}

async function install(packages: readonly string[]): Promise<void> {
  const { added, upgraded } = await effectOfInstalling(['apt-get'], packages);
  const refusal = installRefusal(upgraded);
  if (refusal) throw new Error(`cannot install ${packages.join(', ')}: this machine ${refusal}`);
  reportToStderr(`installing Debian packages: ${added.join(' ')}`);
  if (upgraded.length > 0) reportToStderr(`upgrading Debian packages: ${upgraded.join(' ')}`);
  const options = ['--yes', '--quiet', '--no-install-recommends', '--no-remove', '-o', 'DPkg::Lock::Timeout=300'];
  await run(['apt-get', 'install', ...options, ...packages], {
    env: { ...process.env, DEBIAN_FRONTEND: 'noninteractive' },
  });
}
