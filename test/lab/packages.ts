import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type BaseSystem, baseSystem, machineMirror } from './base-system.ts';
import { makeOnce, packagesIn } from './cache.ts';
import { run } from './child-process.ts';
import { installMissing, labPackages, labUnavailable } from './debian-packages.ts';
import { debianRelease, isRepacked, repackedPackages } from './repacked.ts';
import { type Report, reportToStderr } from './report.ts';

/** Returns cached .deb files of the RabbitMQ and Erlang packages on a suite's hosts. A rollback needs them. */
export function presentPackages(suite: string, report: Report = reportToStderr): Promise<readonly string[]> {
  if (isRepacked(suite)) return repackedPackages(suite, report);
  return cachedPackages(suite, 'present', report, async (base, directory) => {
    await installMissing(labPackages.repacking, report);
    for (const name of brokerPackages(base)) {
      await run([
        'sh',
        '-c',
        'cd "$1" && dpkg-repack --deb-option=-Znone --root="$2" "$3"',
        'sh',
        directory,
        base.directory,
        name,
      ]);
    }
  });
}

/**
 * Repacks the suite's RabbitMQ with higher revisions: `4.0.5-6+patch1`, `+patch2`, and `+broken`, whose postinst script
 * fails.
 */
export function patchedPackages(suite: string, report: Report = reportToStderr): Promise<readonly string[]> {
  return cachedPackages(suite, 'patched', report, async (_, directory) => {
    const present = await presentPackages(suite, report);
    const original = present.find((file) => /\/rabbitmq-server_/.test(file)) ?? '';
    for (const revision of ['patch1', 'patch2', 'broken']) {
      const tree = join(directory, revision);
      await run(['dpkg-deb', '-R', original, tree]);
      const control = join(tree, 'DEBIAN/control');
      writeFileSync(control, readFileSync(control, 'utf8').replace(/^Version: .*$/m, `$&+${revision}`));
      if (revision === 'broken')
        writeFileSync(join(tree, 'DEBIAN/postinst'), '#!/bin/sh\necho broken on purpose >&2\nexit 1\n', {
          mode: 0o755,
        });
      await run(['dpkg-deb', '-Znone', '-b', tree, join(directory, `rabbitmq-server_${revision}.deb`)]);
      rmSync(tree, { recursive: true });
    }
  });
}

/** Downloads the RabbitMQ of a later suite, with the dependencies that this suite's hosts lack. */
export function packagesOf(suite: string, later: string, report: Report = reportToStderr): Promise<readonly string[]> {
  if (isRepacked(later)) return repackedPackages(later, report);
  return cachedPackages(suite, later, report, (base, directory) =>
    download(base, later, ['rabbitmq-server'], directory),
  );
}

/** The RabbitMQ that `packagesOf('trixie', 'forky')` has today. Without hosts it is only the series, for titles. */
export async function forkyVersion(): Promise<string> {
  if (labUnavailable()) return '4.3';
  await installMissing(labPackages.hosts, reportToStderr);
  const files = await packagesOf('trixie', 'forky');
  const version = /\/rabbitmq-server_(\d+\.\d+\.\d+)/.exec(files.join())?.[1];
  if (!version) throw new Error('the packages of forky include no rabbitmq-server');
  return version;
}

/** Returns dnf and the tools that build RPMs, with their dependencies. */
export function dnfToolPackages(suite: string, report: Report = reportToStderr): Promise<readonly string[]> {
  const names = ['dnf', 'dnf-plugins-core', 'rpm', 'createrepo-c'];
  return cachedPackages(suite, 'dnf', report, (base, directory) =>
    download(base, debianRelease(suite), names, directory),
  );
}

/** Returns HAProxy and keepalived, with their dependencies. */
export function balancerPackages(suite: string, report: Report = reportToStderr): Promise<readonly string[]> {
  return cachedPackages(suite, 'balancer', report, (base, directory) =>
    download(base, debianRelease(suite), ['haproxy', 'keepalived'], directory),
  );
}

/** Returns tcsh, for a login whose shell is not a POSIX one. */
export function tcshPackages(suite: string, report: Report = reportToStderr): Promise<readonly string[]> {
  return cachedPackages(suite, 'tcsh', report, (base, directory) =>
    download(base, debianRelease(suite), ['tcsh'], directory),
  );
}

/** Returns needrestart, with its dependencies. */
export function needrestartPackages(suite: string, report: Report = reportToStderr): Promise<readonly string[]> {
  return cachedPackages(suite, 'needrestart', report, (base, directory) =>
    download(base, debianRelease(suite), ['needrestart'], directory),
  );
}

/** Downloads packages of a suite, with the dependencies that the base system lacks. */
async function download(base: BaseSystem, suite: string, names: readonly string[], directory: string): Promise<void> {
  const scratch = `${directory}.scratch`;
  rmSync(scratch, { recursive: true, force: true });
  for (const part of ['state/lists/partial', 'cache/archives/partial'])
    mkdirSync(join(scratch, part), { recursive: true });
  const [[mirror = 'http://deb.debian.org/debian'] = []] = await machineMirror();
  writeFileSync(join(scratch, 'sources.list'), `deb ${mirror} ${suite} main\n`);
  const options = [
    ...[`Dir::State=${scratch}/state`, `Dir::State::status=${base.directory}/var/lib/dpkg/status`],
    ...[`Dir::Cache=${scratch}/cache`, `Dir::Etc::sourcelist=${scratch}/sources.list`, 'Dir::Etc::sourceparts=-'],
    ...['Acquire::Check-Valid-Until=false', 'Debug::NoLocking=true'],
  ].flatMap((option) => ['-o', option]);
  await run(['apt-get', ...options, 'update', '-q']);
  await run(['apt-get', ...options, '--yes', '--download-only', '--no-install-recommends', 'install', ...names]);
  for (const file of readdirSync(join(scratch, 'cache/archives')).filter((name) => name.endsWith('.deb'))) {
    renameSync(join(scratch, 'cache/archives', file), join(directory, file));
  }
  rmSync(scratch, { recursive: true });
}

/** The exact version of a .deb file. */
export async function versionIn(file: string): Promise<string> {
  return (await run(['dpkg-deb', '-f', file, 'Version'])).trim();
}

function brokerPackages({ directory }: BaseSystem): readonly string[] {
  const status = readFileSync(join(directory, 'var/lib/dpkg/status'), 'utf8');
  return status
    .split('\n\n')
    .filter((entry) => /^Status: install ok installed$/m.test(entry))
    .flatMap((entry) => /^Package: ((?:erlang|rabbitmq-server).*)$/m.exec(entry)?.[1] ?? []);
}

/** Builds the packages once per base system. */
async function cachedPackages(
  suite: string,
  what: string,
  report: Report,
  make: (base: BaseSystem, directory: string) => Promise<void>,
): Promise<readonly string[]> {
  const base = await baseSystem(suite, report);
  const directory = `${base.directory}.packages/${what}`;
  await makeOnce(directory, (unfinished) => {
    report(`${suite}: making packages (${what})`);
    return make(base, unfinished);
  });
  return packagesIn(directory);
}
