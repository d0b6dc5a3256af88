import { copyFileSync, existsSync, mkdirSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { run } from './child-process.ts';
import { installMissing } from './debian-packages.ts';
import type { Lab } from './lab.ts';
import type { LabHost } from './lab-host.ts';
import { hostPlaces } from './places.ts';
import { reportToStderr } from './report.ts';

/** The directory of a host's local apt repository. */
const place = 'srv/repository';

/** Gives every host a local repository with these packages and removes all others, because hosts have no internet. */
export async function publish(lab: Lab, packages: readonly string[]): Promise<void> {
  await installMissing(['dpkg-dev'], reportToStderr);
  const [first, ...others] = lab.hosts.map(({ name }) => join(hostPlaces(lab.prefix, name).root, place));
  if (first === undefined) return;
  for (const repository of [first, ...others]) {
    for (const old of [repository, `${repository}.down`]) rmSync(old, { recursive: true, force: true });
    mkdirSync(repository, { recursive: true });
    for (const file of packages) copyFileSync(file, join(repository, basename(file)));
  }
  const index = await run(['sh', '-c', 'cd "$1" && dpkg-scanpackages --multiversion . 2>/dev/null', 'sh', first]);
  for (const repository of [first, ...others]) writeFileSync(join(repository, 'Packages'), index);
  await Promise.all(lab.hosts.map((host) => useOnlyLocalRepository(lab, host)));
}

async function useOnlyLocalRepository(lab: Lab, host: LabHost): Promise<void> {
  const sources = join(hostPlaces(lab.prefix, host.name).root, 'etc/apt');
  rmSync(join(sources, 'sources.list'), { force: true });
  for (const file of readdirSync(join(sources, 'sources.list.d'))) rmSync(join(sources, 'sources.list.d', file));
  writeFileSync(join(sources, 'sources.list.d/lab.list'), `deb [trusted=yes] file:/${place} ./\n`);
  const update = await host.run(['apt-get', 'update', '-q']);
  if (update.code !== 0) throw new Error(`${host.name}: apt-get update: ${update.stderr}`);
}

/** Simulates a mirror that is down: apt still lists the packages but cannot fetch them. */
export function takeRepositoryDown(lab: Lab): void {
  for (const { name } of lab.hosts) {
    const { root } = hostPlaces(lab.prefix, name);
    if (existsSync(join(root, place))) renameSync(join(root, place), join(root, `${place}.down`));
  }
}

/** Undoes `takeRepositoryDown`. */
export function bringRepositoryBack(lab: Lab): void {
  for (const { name } of lab.hosts) {
    const { root } = hostPlaces(lab.prefix, name);
    if (existsSync(join(root, `${place}.down`))) renameSync(join(root, `${place}.down`), join(root, place));
  }
}
