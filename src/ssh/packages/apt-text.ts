import { CheckFailed } from '../../errors.js';
import type { Output } from '../host.js';
import type { InstalledPackages, PackageChange } from './package-manager.js';
import { rabbitVersion } from './package-version.js';

/** Reads what `installedScript` prints. Throws CheckFailed when the machine has no such package. */
export function parseInstalled(text: string, packageName: string, host: string): InstalledPackages {
  const rows = text.split('\n').map((line) => line.split(' '));
  const packages = rows.flatMap(([word, want, status, name, version]) =>
    word === 'package' && name && version ? [{ name, version, status, want }] : [],
  );
  const server = packages.find(({ name, status }) => name === packageName && status !== 'config-files');
  if (server === undefined) {
    throw new CheckFailed(`${host} has no package ${packageName}`, {
      hint: 'If it was installed another way, use --packages command.',
    });
  }
  return {
    // A half-installed or half-configured package must not equal that version.
    version: server.status === 'installed' ? server.version : `${server.version} (${server.status})`,
    rabbitmq: rabbitVersion(server.version),
    installedAt: Number(rows.find(([word]) => word === 'at')?.[1] || 0),
    held: server.want === 'hold',
    packages: packages.filter(({ status }) => status === 'installed').map(({ name, version }) => ({ name, version })),
  };
}

/** The versions in `apt-cache policy`, newest first: those of the lists and the installed one. */
export function parseVersions(policy: string): readonly string[] {
  return policy.split('\n').flatMap((line) => /^ (?:\*\*\*| {3}) (\S+)(?: -?\d+)?$/.exec(line)?.[1] ?? []);
}

/** Parses `Inst name [old] (new …)` and `Remv name [old]` lines. */
export function parseChanges(simulation: string): readonly PackageChange[] {
  return simulation.split('\n').flatMap((line) => {
    const [, verb, name = '', from, to] = /^(Inst|Remv) (\S+)(?: \[([^\]]+)\])?(?: \((\S+))?/.exec(line) ?? [];
    return verb === undefined ? [] : [{ name, from, to: verb === 'Inst' ? to : undefined }];
  });
}

/** Whether apt failed because a repository was unreachable or lacks a listed file. */
export const isFetchFailure = ({ stderr }: Output): boolean => /^E: (Failed|Unable) to fetch/m.test(stderr);

/** Extracts apt's error text: unmet dependencies from stdout, the rest from stderr. */
export function aptErrorText({ stdout, stderr }: Output): string {
  const [, unmet = ''] = stdout.split(/^The following packages have unmet dependencies:\n/m);
  const errors = stderr.split('\n').filter((line) => !line.startsWith('W:'));
  const message = `${unmet}${errors.join('\n')}`.trim() || stdout.trim();
  return message.split('\n').slice(-12).join('\n');
}
