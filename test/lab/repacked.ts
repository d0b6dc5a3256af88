// The RabbitMQ versions that Debian lacks: conda-forge's builds, repacked in the layout of Team RabbitMQ's packages.
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { makeOnce, packagesIn } from './cache.js';
import { run } from './child-process.js';
import { labRoot } from './places.js';
import { type Report, reportToStderr } from './report.js';

/** `accepts` is the Erlang range of Team RabbitMQ's package: from the first release to below the second. */
const builds: Readonly<Record<string, { rabbitmq: string; erlang: string; accepts: readonly [string, string] }>> = {
  '3.12': { rabbitmq: '3.12.13', erlang: '26.2.5', accepts: ['25', '27'] },
  '3.13': { rabbitmq: '3.13.7', erlang: '26.2.5', accepts: ['26', '27'] },
  '4.1': { rabbitmq: '4.1.3', erlang: '27.3.4', accepts: ['26', '28'] },
  '4.2': { rabbitmq: '4.2.5', erlang: '27.3.4', accepts: ['26', '29'] },
};

const scripts = join(import.meta.dirname, 'repack');

/** Part of the cache's file names, so that a changed script makes new packages. */
export const repackRecipe = readdirSync(scripts)
  .reduce((hash, file) => hash.update(readFileSync(join(scripts, file))), createHash('sha256'))
  .update(JSON.stringify(builds))
  .digest('hex')
  .slice(0, 8);

export const repackedSuites: readonly string[] = Object.keys(builds);

export const isRepacked = (suite: string): boolean => repackedSuites.includes(suite);

/** The Debian release that the hosts of a suite run. */
export const debianRelease = (suite: string): string => (isRepacked(suite) ? 'trixie' : suite);

/** Why this machine cannot build the packages of a suite; undefined when it can. */
export function repackUnavailable(suite: string): string | undefined {
  return isRepacked(suite) && spawnSync('micromamba', ['--version']).error ? 'needs micromamba on PATH' : undefined;
}

/** The .deb files of a suite such as `3.13`: RabbitMQ and its Erlang. */
export async function repackedPackages(suite: string, report: Report = reportToStderr): Promise<readonly string[]> {
  const build = builds[suite];
  if (!build) throw new Error(`${suite} is not one of ${repackedSuites.join(', ')}`);
  const erlang = await erlangPackages(build.erlang, report);
  return [...erlang, ...(await repack(['rabbitmq-server', build.rabbitmq, ...build.accepts], report))];
}

/** The .deb files of an Erlang version that conda-forge has, such as `27.3.4`. */
export function erlangPackages(version: string, report: Report = reportToStderr): Promise<readonly string[]> {
  return repack(['erlang', version], report);
}

async function repack(args: readonly string[], report: Report): Promise<readonly string[]> {
  const name = args.slice(0, 2).join('-');
  const directory = join(labRoot, 'repacked', `${name}-${repackRecipe}`);
  await makeOnce(directory, async (unfinished) => {
    report(`repacking ${name}`);
    await run(['bash', join(scripts, 'repack.sh'), unfinished, ...args]);
  });
  return packagesIn(directory);
}
