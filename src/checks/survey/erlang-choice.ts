import { CheckFailed, DataError } from '../../errors.ts';
import {
  erlangIn,
  erlangRuntime,
  erlangVersion,
  incomingErlang,
  isPrerelease,
  matchesErlang,
} from '../../machines/packages/erlang-packages.ts';
import {
  comparePackageVersions,
  type Package,
  type PackageChange,
  rabbitVersion,
} from '../../machines/packages/package-manager.ts';
import {
  erlangRange,
  isDebianPair,
  isErlangSupported,
  majorOf,
  unmetErlangMinimum,
} from '../../versions/version-requirements.ts';

/** A machine that is about to get a package of RabbitMQ. */
export interface ErlangRequest {
  /** Names the machine in errors. */
  readonly host: string;
  /** The package version of rabbitmq-server. */
  readonly candidate: string;
  /** The value of --erlang. */
  readonly wanted: string | undefined;
  readonly installed: readonly Package[];
  /** The machine has no RabbitMQ data, so its Erlang may also be downgraded. */
  readonly isBare: boolean;
  /** Lists every available version of the Erlang packages. */
  offers(): Promise<readonly Package[]>;
  /** Simulates the installation of the candidate with these packages. Throws CheckFailed if that is impossible. */
  simulate(erlang: readonly Package[]): Promise<readonly PackageChange[]>;
}

export interface Transaction {
  /** The Erlang packages to name beside RabbitMQ. Absent if the package manager's own choice stands. */
  readonly erlang?: readonly Package[];
  readonly changes: readonly PackageChange[];
}

/**
 * Chooses the Erlang to install with RabbitMQ: the wanted one, or a supported one if the package manager's own choice
 * will not do, or skips a release that serves. If none is on offer, that choice stands and the checks report it. Changes nothing. Throws DataError if
 * the wanted version is unavailable or older, and the errors of the package manager.
 */
export async function chooseErlang(request: ErlangRequest): Promise<Transaction> {
  const { wanted, isBare, installed, candidate } = request;
  if (wanted !== undefined) return withWanted(request, wanted);
  if (!isBare && erlangRuntime(installed) === undefined) return { changes: await request.simulate([]) };
  const own = await request.simulate([]).catch(asRefusal);
  const serves = !(own instanceof CheckFailed) && willDo(request, own);
  const ownMajor = serves ? majorOf(erlangIn(incomingErlang(own))) : Number.POSITIVE_INFINITY;
  if (serves && (isBare || !(ownMajor > majorOf(erlangIn(installed))))) return { changes: own };

  const offers = await request.offers();
  let refusal: CheckFailed | undefined;
  // Debian's package may need an Erlang that RabbitMQ's guide lacks, and a held Erlang changes only if it is named.
  const isLastResort = ({ version }: Package) =>
    own instanceof CheckFailed &&
    isDebianPair(rabbitVersion(candidate), erlangVersion(version)) &&
    !isPrerelease(version);
  const lastResort = offeredRuntimes(request, offers).find(isLastResort) ?? [];
  for (const runtime of supportedRuntimes(request, offers)
    .filter((one) => major(one) < ownMajor)
    .concat(lastResort)) {
    const outcome = await withRuntime(request, runtime, offers).catch(asRefusal);
    if (!(outcome instanceof CheckFailed)) return outcome;
    refusal ??= outcome;
  }
  if (own instanceof CheckFailed) throw refusal ?? own;
  const next = erlangIn(incomingErlang(own)) ?? erlangIn(installed);
  if (refusal && next && unmetErlangMinimum(rabbitVersion(candidate), next)) throw refusal;
  return { changes: own };
}

const major = ({ version }: Package): number => majorOf(erlangVersion(version));

function asRefusal(error: unknown): CheckFailed {
  if (error instanceof CheckFailed) return error;
  throw error;
}

function willDo({ candidate, installed }: ErlangRequest, changes: readonly PackageChange[]): boolean {
  const rabbitmq = rabbitVersion(candidate);
  const incoming = erlangIn(incomingErlang(changes));
  const next = incoming ?? erlangIn(installed);
  if (next === undefined) return true;
  if (unmetErlangMinimum(rabbitmq, next) !== undefined) return false;
  // Repeating a finished upgrade must have nothing to do.
  if (changes.length === 0 || erlangRange(rabbitmq) === undefined) return true;
  return isErlangSupported(rabbitmq, next) ?? incoming === undefined;
}

/**
 * Returns the newest supported patch of each major release, best first. A cluster takes the smallest step, because
 * its nodes run both releases for a while. A bare machine takes the newest release.
 */
function supportedRuntimes(request: ErlangRequest, offers: readonly Package[]): readonly Package[] {
  const rabbitmq = rabbitVersion(request.candidate);
  const fits = (erlang: string) =>
    erlangRange(rabbitmq) === undefined ? !unmetErlangMinimum(rabbitmq, erlang) : isErlangSupported(rabbitmq, erlang);
  const newest = offeredRuntimes(request, offers)
    .filter(({ version }) => fits(erlangVersion(version)) && !isPrerelease(version) && !isDowngrade(request, version))
    .filter((runtime, index, all) => all.findIndex((other) => major(other) === major(runtime)) === index);
  return request.isBare ? newest : newest.toReversed();
}

/** Returns the versions of the machine's runtime package, newest first. */
function offeredRuntimes({ installed }: ErlangRequest, offers: readonly Package[]): readonly Package[] {
  const runtime = erlangRuntime(installed) ?? erlangRuntime(offers);
  return [...offers, ...installed]
    .filter(({ name }) => name === runtime?.name)
    .toSorted((one, other) => comparePackageVersions(other.version, one.version));
}

function isDowngrade({ installed, isBare }: ErlangRequest, version: string): boolean {
  const present = erlangRuntime(installed);
  return !isBare && present !== undefined && comparePackageVersions(version, present.version) < 0;
}

async function withWanted(request: ErlangRequest, wanted: string): Promise<Transaction> {
  const { host, installed, isBare, candidate } = request;
  const present = erlangRuntime(installed);
  if (!isBare && present === undefined) {
    throw new CheckFailed(`${host} has no Erlang package to upgrade`, {
      hint: 'Omit --erlang. If Erlang was installed another way, upgrade it with --packages command.',
    });
  }
  const offers = await request.offers();
  const runtimes = offeredRuntimes(request, offers);
  const matching = runtimes.filter(({ version }) => matchesErlang(version, wanted));
  const isSuitable = ({ version }: Package) =>
    isErlangSupported(rabbitVersion(candidate), erlangVersion(version)) && !isDowngrade(request, version);
  const runtime = matching.find(isSuitable) ?? matching[0];
  if (runtime === undefined) {
    const versions = [...new Set(runtimes.map(({ version }) => version))].join(', ');
    throw new DataError(`Erlang ${wanted} is not available on ${host}`, {
      hint: `Available: ${versions || 'none'}. Refresh its package lists, add a repository, or remove a pin or exclusion that forbids the version.`,
    });
  }
  if (isDowngrade(request, runtime.version)) {
    throw new DataError(`Erlang ${runtime.version} is older than ${present?.version} on ${host}`, {
      hint: 'An upgrade cannot downgrade Erlang. Specify a higher version with --erlang.',
    });
  }
  return withRuntime(request, runtime, offers);
}

/** Names every part of Erlang, because apt would take the newest release for each package that is not named. */
async function withRuntime(request: ErlangRequest, runtime: Package, offers: readonly Package[]): Promise<Transaction> {
  const parts = offers.filter(
    ({ name, version }) => version === runtime.version && request.installed.some((present) => present.name === name),
  );
  const named = distinctPackages([runtime, ...parts]);
  const changes = await request.simulate(named);
  const server = changes.find(({ name }) => name === 'rabbitmq-server');
  if (server !== undefined && server.to !== request.candidate) {
    throw new CheckFailed(
      `Erlang ${runtime.version} would displace rabbitmq-server ${request.candidate} on ${request.host}`,
      { hint: 'Use --erlang to choose an Erlang version that this package accepts.' },
    );
  }
  return { erlang: distinctPackages([...named, ...incomingErlang(changes)]), changes };
}

/** Keeps the last version of each name. */
export const distinctPackages = (packages: readonly Package[]): readonly Package[] => [
  ...new Map(packages.map(({ name, version }) => [name, { name, version }])).values(),
];
