import type { Host } from '../../ssh/host.ts';
import { script } from '../../ssh/script.ts';

export interface Package {
  readonly name: string;
  /** As the package manager spells it: `4.0.5-5`, `1:27.3.4.1+dfsg-1`. */
  readonly version: string;
}

/** `from` is undefined for a new package, `to` for a removed one. */
export interface PackageChange {
  readonly name: string;
  readonly from: string | undefined;
  readonly to: string | undefined;
}

export interface InstalledPackages {
  /** The package's version: `4.0.5-5`. */
  readonly version: string;
  /** The RabbitMQ version: `4.0.5`. */
  readonly rabbitmq: string;
  /** When the package was last installed: seconds since 1970, on that machine's clock. */
  readonly installedAt: number;
  /** The same for the package of the Erlang VM, if there is one. */
  readonly erlangInstalledAt?: number;
  /** True if system-wide upgrades skip the package. */
  readonly held: boolean;
  /** rabbitmq-server and all Erlang packages. A rollback restores these. */
  readonly packages: readonly Package[];
}

/** The packages that a run installs on one machine, in one transaction. */
export interface PackageTarget {
  /** The package version of rabbitmq-server. */
  readonly candidate?: string | undefined;
  /** Absent if the run leaves Erlang to the package manager. */
  readonly erlang?: readonly Package[] | undefined;
}

/**
 * Installs RabbitMQ on one machine. Methods throw Unavailable if the machine or its repository is unreachable,
 * NotPermitted if sudo refuses, DataError for an unavailable version, and CheckFailed if the package manager fails.
 */
export interface PackageManager {
  /** Its name in `packageSystems`, or `command`. */
  readonly name: string;
  /** Changes nothing. */
  installed(): Promise<InstalledPackages>;
  /**
   * Resolves `target` to a package version: an exact match, or the newest package of that RabbitMQ version. DataError
   * lists the available versions. Changes nothing, not even the package lists.
   */
  candidate(target: string): Promise<string>;
  /** Lists every available version of the Erlang packages. Changes nothing. */
  erlangOffers(): Promise<readonly Package[]>;
  /**
   * Lists the changes that installing `version` and the packages `erlang` would make. Further parts of Erlang come in
   * the version of those packages, and the other methods must then be given them too. Changes nothing.
   */
  changes(version: string, erlang?: readonly Package[]): Promise<readonly PackageChange[]>;
  /** Returns the older versions to which a pin would return these packages in the next system-wide upgrade. */
  pinnedDowngrades(packages: readonly Package[]): Promise<readonly Package[]>;
  /**
   * Downloads the required packages without changing installed files, and the installed ones for a rollback. Returns
   * those that it cannot get again, if any. `deadline` is in ms; default: 30 minutes.
   */
  stage(version: string, deadline?: number, erlang?: readonly Package[]): Promise<GonePackages | undefined>;
  /**
   * Returns the command that installs exactly `version`. Run it as root while the broker is stopped. It downloads
   * nothing, keeps the broker down and preserves holds. Running it again completes an interrupted installation.
   */
  installArgv(version: string, erlang?: readonly Package[]): readonly string[];
  /** Returns the command that rolls back to exactly these packages. Run it like `installArgv`. May download. */
  restoreArgv(packages: readonly Package[]): readonly string[];
  /** Returns the commands for a manual rollback of a run that installed `erlang`. They do not start the broker. */
  wayBack(packages: readonly Package[], erlang?: readonly Package[]): readonly (readonly string[])[];
  hold(held: boolean): Promise<void>;
}

/** Installed packages that a rollback could not install again. */
export interface GonePackages {
  readonly names: readonly string[];
  /** How to provide them. */
  readonly advice: string;
}

/** Reads the lines `gone PACKAGE` of a stage script. */
export function gonePackages(stdout: string, advice: string): GonePackages | undefined {
  const names = stdout.match(/(?<=^gone )\S+$/gm);
  return names === null ? undefined : { names, advice };
}

/** A package manager of an operating system, as `packageSystems` lists it. Its functions throw like a `PackageManager`. */
export interface PackageSystem {
  /** A shell script that succeeds if this manager has installed RabbitMQ. If it fails, it may print what it found instead. */
  readonly detect: string;
  open(host: Host): PackageManager;
  /** Lists the installed version of RabbitMQ and those in the repositories, newest first. */
  versions(host: Host): Promise<readonly string[]>;
  /** Returns the command that unpacks these packages in the sandbox of a trial boot. */
  unpackArgv(version: string, erlang: readonly Package[]): readonly string[];
  /** The command that releases the hold of RabbitMQ, for advice. */
  readonly unholdArgv: readonly string[];
}

/** Whether every package of the target is completely installed. */
export function hasTarget(
  { version, packages }: Pick<InstalledPackages, 'version' | 'packages'>,
  { candidate, erlang = [] }: PackageTarget,
): boolean {
  // After an interrupted transaction, rpm may list two versions of one package.
  const versionsOf = (wanted: Package) => packages.flatMap((one) => (one.name === wanted.name ? one.version : []));
  return version === candidate && erlang.every((wanted) => versionsOf(wanted).join() === wanted.version);
}

/** Extracts the RabbitMQ version from a package version: `1:4.1.0~rc.1-1` gives 4.1.0-rc.1, `4.0.5-6+deb13u2` gives 4.0.5. */
export function rabbitVersion(version: string): string {
  const upstream = /^(?:\d+:)?(\d+\.\d+\.\d+(?:[-~](?:alpha|beta|rc)\.?\d+)?)/.exec(version)?.[1];
  return upstream?.replace('~', '-') ?? version;
}

/** False for the package of an alpha, a beta or a release candidate. */
export const isRelease = (version: string): boolean => !/alpha|beta|rc/.test(rabbitVersion(version));

/** Resolves `target` to a package version: an exact match, or the first package of that RabbitMQ version. */
export function findVersion(versions: readonly string[], target: string): string | undefined {
  return (
    versions.find((version) => version === target) ?? versions.find((version) => rabbitVersion(version) === target)
  );
}

/**
 * Compares two package versions of one distribution; negative if the first is older. Uses Debian's rules
 * (deb-version(7)), which differ from RPM's only in corner cases: the epoch, then alternating runs of non-digits and
 * digits. `~` sorts before everything, even the end of the string.
 */
export function comparePackageVersions(one: string, other: string): number {
  const [left, right] = [splitVersion(one), splitVersion(other)];
  return (
    left.epoch - right.epoch || compareRuns(left.upstream, right.upstream) || compareRuns(left.revision, right.revision)
  );
}

function splitVersion(version: string) {
  const [, epoch = '0', rest = ''] = /^(?:(\d+):)?(.*)$/.exec(version) ?? [];
  const dash = rest.lastIndexOf('-');
  const upstream = dash < 0 ? rest : rest.slice(0, dash);
  return { epoch: Number(epoch), upstream, revision: dash < 0 ? '' : rest.slice(dash + 1) };
}

function compareRuns(one: string, other: string): number {
  const [left, right] = [one, other].map((text) => text.match(/\D+|\d+/g) ?? []);
  // Always start with a non-digit run, possibly empty.
  const startWithText = (runs: readonly string[] = []) => (/^\d/.test(runs[0] ?? '') ? ['', ...runs] : runs);
  const [a, b] = [startWithText(left), startWithText(right)];
  for (let index = 0; index < Math.max(a.length, b.length); index++) {
    const [x = '', y = ''] = [a[index], b[index]];
    const difference = index % 2 === 1 ? Number(x) - Number(y) : compareText(x, y);
    if (difference !== 0) return difference;
  }
  return 0;
}

function compareText(one: string, other: string): number {
  for (let index = 0; index < Math.max(one.length, other.length); index++) {
    const difference = sortWeight(one[index]) - sortWeight(other[index]);
    if (difference !== 0) return difference;
  }
  return 0;
}

/** Sort order: `~`, end of string, letters, other characters. */
function sortWeight(character: string | undefined): number {
  if (character === '~') return -1;
  if (character === undefined) return 0;
  const code = character.charCodeAt(0);
  return /[a-z]/i.test(character) ? code : code + 256;
}

/** The shell function `nothing_starts UNIT`. */
export const preventStart = script('machines/packages/scripts/prevent-start.sh');

/** The advice for a broker that no package manager can upgrade. */
export const ownInstallation =
  'Specify your own commands by adding these options: --packages command --install-command COMMAND --stop-command COMMAND --start-command COMMAND --version-command COMMAND';
