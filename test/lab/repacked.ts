// The RabbitMQ versions that Debian lacks, repacked in the layout of Team RabbitMQ's packages: conda-forge's builds,
// and the generic-unix directories that RABBITCTL_GENERIC_UNIX names.
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, globSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { compareVersions } from '../../src/versions/capabilities.ts';
import { makeOnce, packagesIn } from './cache.ts';
import { run } from './child-process.ts';
import { labRoot } from './places.ts';
import { type Report, reportToStderr } from './report.ts';

interface Build {
  readonly rabbitmq: string;
  readonly erlang: string;
  /** The Erlang range of Team RabbitMQ's package: from the first release to below the second. */
  readonly accepts: readonly [string, string];
  /** A generic-unix directory. `changed` is the time of its last change in ms, so that a new build is repacked. */
  readonly given?: { readonly directory: string; readonly changed: number };
}

const newestErlang = '27.3.4';

const given = (process.env.RABBITCTL_GENERIC_UNIX ?? '')
  .split(',')
  .filter((entry) => entry !== '')
  .map(givenBuild);

const builds: Readonly<Record<string, Build>> = {
  '3.12': { rabbitmq: '3.12.13', erlang: '26.2.5', accepts: ['25', '27'] },
  '3.13': { rabbitmq: '3.13.7', erlang: '26.2.5', accepts: ['26', '27'] },
  '4.1': { rabbitmq: '4.1.3', erlang: newestErlang, accepts: ['26', '28'] },
  '4.2': { rabbitmq: '4.2.5', erlang: newestErlang, accepts: ['26', '29'] },
  ...Object.fromEntries(given.map((build) => [build.rabbitmq, build])),
};

/** The suites of RABBITCTL_GENERIC_UNIX, oldest first. Each is named by its version, such as `4.4.2`. */
export const givenSuites: readonly string[] = given.map(({ rabbitmq }) => rabbitmq).toSorted(compareVersions);

/** The suite for the tests of the newest release. They are skipped if RABBITCTL_GENERIC_UNIX names none. */
export const newestSuite = givenSuites.at(-1) ?? 'newest';

/** `entry` is DIRECTORY, or DIRECTORY=ERLANG with an Erlang version that conda-forge has. */
function givenBuild(entry: string): Build {
  const [path = '', erlang = newestErlang] = entry.split('=');
  const directory = resolve(path);
  const [application] = globSync('plugins/rabbit_common-*', { cwd: directory });
  const rabbitmq = /-(\d+\.\d+\.\d+)(\.ez)?$/.exec(application ?? '')?.[1];
  if (!application || !rabbitmq || !['sbin', 'escript'].every((part) => existsSync(join(directory, part)))) {
    throw new Error(
      `RABBITCTL_GENERIC_UNIX names ${directory}, which is not an unpacked generic-unix release: it needs sbin, escript and plugins/rabbit_common-X.Y.Z`,
    );
  }
  const release = Number.parseInt(erlang, 10);
  const changed = statSync(join(directory, application)).ctimeMs;
  return { rabbitmq, erlang, accepts: [`${release}`, `${release + 1}`], given: { directory, changed } };
}

const scripts = join(import.meta.dirname, 'repack');

/** Part of the cache's file names, so that a changed script or build makes new packages. */
const repackRecipe = (inputs: unknown): string =>
  readdirSync(scripts)
    .reduce((hash, file) => hash.update(readFileSync(join(scripts, file))), createHash('sha256'))
    .update(JSON.stringify(inputs))
    .digest('hex')
    .slice(0, 8);

/** What the cache's name for a suite's base system depends on; empty for Debian's suites. */
export const suiteRecipe = (suite: string): string => (isRepacked(suite) ? repackRecipe(builds[suite]) : '');

const repackedSuites = Object.keys(builds);

export const isRepacked = (suite: string): boolean => repackedSuites.includes(suite);

/** The Debian release that the hosts of a suite run. */
export const debianRelease = (suite: string): string => (isRepacked(suite) ? 'trixie' : suite);

/** Why this machine cannot build the packages of a suite; undefined when it can. */
export function repackUnavailable(suite: string): string | undefined {
  if (suite === 'newest' || (/^\d/.test(suite) && !isRepacked(suite)))
    return 'has no such release in RABBITCTL_GENERIC_UNIX';
  return isRepacked(suite) && spawnSync('micromamba', ['--version']).error ? 'needs micromamba on PATH' : undefined;
}

/** The .deb files of a suite such as `3.13`: RabbitMQ and its Erlang. */
export async function repackedPackages(suite: string, report: Report = reportToStderr): Promise<readonly string[]> {
  const build = builds[suite];
  if (!build) throw new Error(`${suite} is not one of ${repackedSuites.join(', ')}`);
  const erlang = await erlangPackages(build.erlang, report);
  const args = ['rabbitmq-server', build.rabbitmq, ...build.accepts, ...(build.given ? [build.given.directory] : [])];
  return [...erlang, ...(await repack(args, suiteRecipe(suite), report))];
}

/** The .deb files of an Erlang version that conda-forge has, such as `27.3.4`. */
export function erlangPackages(version: string, report: Report = reportToStderr): Promise<readonly string[]> {
  return repack(['erlang', version], repackRecipe(version), report);
}

async function repack(args: readonly string[], recipe: string, report: Report): Promise<readonly string[]> {
  const name = args.slice(0, 2).join('-');
  const directory = join(labRoot, 'repacked', `${name}-${recipe}`);
  await makeOnce(directory, async (unfinished) => {
    report(`repacking ${name}`);
    await run(['bash', join(scripts, 'repack.sh'), unfinished, ...args]);
  });
  return packagesIn(directory);
}
