import { CheckFailed } from '../../errors.js';
import type { Host } from '../host.js';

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
  /** True if system-wide upgrades skip the package. */
  readonly held: boolean;
  /** rabbitmq-server and all Erlang packages. A rollback restores these. */
  readonly packages: readonly Package[];
}

/**
 * Installs RabbitMQ on one machine. Methods throw Unavailable if the machine or its repository is unreachable,
 * NotPermitted if sudo refuses, DataError for an unavailable version, and CheckFailed if the package manager fails.
 */
export interface PackageManager {
  readonly name: 'apt' | 'dnf' | 'command';
  /** Changes nothing. */
  installed(): Promise<InstalledPackages>;
  /**
   * Resolves `target` to a package version: an exact match, or the newest package of that RabbitMQ version. DataError
   * lists the available versions. Changes nothing, not even the package lists.
   */
  candidate(target: string): Promise<string>;
  /** Lists the changes that installing `version` would make, including Erlang. Changes nothing. */
  changes(version: string): Promise<readonly PackageChange[]>;
  /** Downloads the required packages without changing installed files. `deadline` is in ms; default: 30 minutes. */
  stage(version: string, deadline?: number): Promise<void>;
  /**
   * Returns the command that installs exactly `version`. Run it as root while the broker is stopped. It downloads
   * nothing, keeps the broker down and preserves holds. Running it again completes an interrupted installation.
   */
  installArgv(version: string): readonly string[];
  /** Returns the command that rolls back to exactly these packages. Run it like `installArgv`. May download. */
  restoreArgv(packages: readonly Package[]): readonly string[];
  /** Returns the commands for a manual rollback of the packages. They do not start the broker. */
  wayBack(packages: readonly Package[]): readonly (readonly string[])[];
  hold(held: boolean): Promise<void>;
}

/** Detects the package manager that installed RabbitMQ. Throws CheckFailed if none did, and the errors of Host.run. */
export async function detectPackageManager(host: Host): Promise<'apt' | 'dnf'> {
  const { stdout } = await host.run(['sh', '-c', detectScript], { deadline: 60_000 });
  const found = stdout.trim();
  if (found === 'apt' || found === 'dnf') return found;
  throw new CheckFailed(
    `rabbitmq-server is not installed with apt or dnf on ${host.name}${found && ` (it is ${found})`}`,
    {
      hint: 'For a tarball, a container or another installation, use --packages command with your own commands.',
    },
  );
}

// A removed package may have left its configuration files.
const detectScript = `
case $(dpkg-query -W -f '\${db:Status-Status}' rabbitmq-server 2>/dev/null) in
'' | not-installed | config-files) ;;
*) echo apt; exit ;;
esac
rpm -q rabbitmq-server >/dev/null 2>&1 || exit 0
command -v dnf >/dev/null 2>&1 && echo dnf || echo 'an RPM, but dnf is missing'
`;
