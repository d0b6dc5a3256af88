import { DataError } from '../../errors.js';
import type { Host } from '../host.js';
import { runAsRoot } from '../sudo.js';
import { aptError, packageSpec, parseChanges, parseVersions } from './apt.js';
import { installFunction } from './apt-scripts.js';
import type { Package, PackageChange } from './package-manager.js';
import { findVersion } from './package-version.js';

/** What apt would do on a machine without RabbitMQ. */
export interface InstallPreview {
  /** The versions of rabbitmq-server in its repositories, newest first. */
  readonly versions: readonly string[];
  /** The version that apt prefers. */
  readonly preferred: string;
  readonly changes: readonly PackageChange[];
}

/**
 * Simulates the installation of exactly these packages. A new machine often has no package lists, so this downloads
 * them to a temporary directory. Throws CheckFailed if apt refuses, and the errors of `runAsRoot`.
 */
export async function previewInstall(host: Host, packages: readonly Package[]): Promise<InstallPreview> {
  const argv = ['sh', '-c', previewScript, 'rabbitctl', ...packages.map(packageSpec)];
  const output = await runAsRoot(host, argv, { deadline: 600_000 });
  if (output.code !== 0) throw aptError(host, 'cannot install the packages', output);
  const preferred = /^ {2}Candidate: (\d\S*)/m.exec(output.stdout)?.[1] ?? '';
  return { versions: parseVersions(output.stdout), preferred, changes: parseChanges(output.stdout) };
}

/** Returns rabbitmq-server in the wanted or the preferred version, with its Erlang packages. Throws DataError. */
export async function choosePackages(host: Host, wanted: string | undefined): Promise<readonly Package[]> {
  const { versions, preferred } = await previewInstall(host, []);
  const version = findVersion(versions, wanted ?? preferred);
  if (version === undefined) {
    throw new DataError(`rabbitmq-server${wanted ? ` ${wanted}` : ''} is not available on ${host.name}`, {
      hint: `Its repositories offer ${versions.join(', ') || 'no version'}. Check its apt sources and its network.`,
    });
  }
  const server = { name: 'rabbitmq-server', version };
  const { changes } = await previewInstall(host, [server]);
  return [
    server,
    ...changes.flatMap(({ name, to }) => (/^(esl-)?erlang/.test(name) && to ? { name, version: to } : [])),
  ];
}

// If one repository fails, another may still have the packages. So the installation decides, not the update.
const previewScript = `
lists=$(mktemp -d) || exit
trap 'rm -rf "$lists"' EXIT
chmod 755 "$lists" && mkdir "$lists/partial" || exit
options="-o Dir::State::lists=$lists -o Dir::Cache::pkgcache= -o Dir::Cache::srcpkgcache="
apt-get $options -qq update >&2
apt-cache $options policy rabbitmq-server || exit
[ $# = 0 ] || apt-get $options --simulate --no-remove --no-install-recommends --allow-change-held-packages install "$@"
`;

/**
 * $1 is `hold` or `free`, the rest PACKAGE=VERSION. The package of 3.8 renames rabbitmq.conf unless rabbitmq-env.conf
 * exists. Erlang is not held, because a later upgrade must be able to replace it.
 */
export const firstInstallScript = `${installFunction}
mode=$1 names=rabbitmq-server; shift
[ ! -e /etc/rabbitmq/rabbitmq.conf ] || [ -e /etc/rabbitmq/rabbitmq-env.conf ] || (set -C; : >/etc/rabbitmq/rabbitmq-env.conf) || exit
retry_locked apt-get -qq update
install --no-remove --allow-downgrades "$@" || exit
[ "$mode" != hold ] || retry_locked apt-mark hold rabbitmq-server
`;
