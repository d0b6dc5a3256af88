import { commandOnMachine } from '../../advice.js';
import { CheckFailed, DataError, Unavailable } from '../../errors.js';
import { brokerUnit } from '../broker-service.js';
import type { Host, Output } from '../host.js';
import { runAsRoot } from '../sudo.js';
import {
  holdScript,
  installedScript,
  installFunction,
  installScript,
  restoreScript,
  simulateScript,
  stageScript,
} from './apt-scripts.js';
import {
  findVersion,
  type InstalledPackages,
  type Package,
  type PackageChange,
  type PackageManager,
  rabbitVersion,
} from './package-manager.js';

/**
 * Manages RabbitMQ as a Debian package. Uses the machine's current package lists and never runs `apt-get update`. A
 * rollback works offline if `stage` could download the installed packages or apt's archives already had them. Otherwise
 * `restoreArgv` needs a repository that has them.
 */
export function aptPackages(host: Host): PackageManager {
  return {
    name: 'apt',
    installed: async () => {
      const { stdout } = await host.run(['sh', '-c', installedScript, 'rabbitctl', serverPackage], queryOptions);
      return parseInstalled(stdout, serverPackage, host.name);
    },
    candidate: async (target) => {
      const versions = await aptVersions(host);
      const found = findVersion(versions, target);
      if (found !== undefined) return found;
      throw new DataError(`${serverPackage} ${target} is not available on ${host.name}`, {
        hint: `Its package lists have ${versions.join(', ') || 'none'}. Refresh them ${commandOnMachine(host.name, ['apt-get', 'update'])}`,
      });
    },
    changes: async (version) => {
      const output = await host.run(
        ['sh', '-c', simulateScript, 'rabbitctl', `${serverPackage}=${version}`],
        queryOptions,
      );
      if (output.code !== 0) throw aptError(host, `cannot install ${serverPackage} ${version}`, output);
      if (/^The following packages will be DOWNGRADED:$/m.test(output.stdout)) {
        throw new DataError(`${serverPackage} ${version} is older than the version on ${host.name}`, {
          hint: 'A rolling upgrade cannot downgrade. To abort an unfinished one, use its abort subcommand.',
        });
      }
      return parseChanges(output.stdout);
    },
    stage: async (version, deadline = 1_800_000) => {
      const argv = ['sh', '-c', stageScript, 'rabbitctl', `${serverPackage}=${version}`];
      const output = await runAsRoot(host, argv, { deadline });
      if (output.code === 0) return;
      if (!isFetchFailure(output)) throw aptError(host, `cannot download ${serverPackage} ${version}`, output);
      throw new Unavailable(`${host.name} cannot download ${serverPackage} ${version} from its repository`, {
        hint: aptErrorText(output),
      });
    },
    installArgv: (version) => ['sh', '-c', installScript, 'rabbitctl', brokerUnit, `${serverPackage}=${version}`],
    restoreArgv: (packages) => ['sh', '-c', restoreScript, 'rabbitctl', brokerUnit, ...packages.map(packageSpec)],
    wayBack: (packages) => [
      ['apt-get', 'install', '--allow-downgrades', '--allow-change-held-packages', ...packages.map(packageSpec)],
      ['systemctl', 'unmask', '--runtime', brokerUnit],
    ],
    hold: async (held) => {
      const action = held ? 'hold' : 'unhold';
      const output = await runAsRoot(host, ['sh', '-c', holdScript, 'rabbitctl', action, serverPackage], {
        deadline: 400_000,
      });
      if (output.code !== 0) throw aptError(host, `cannot ${action} ${serverPackage}`, output);
    },
  };
}

/** Lists the installed version and those in the package lists, newest first. */
export async function aptVersions(host: Host): Promise<readonly string[]> {
  const output = await host.run(['env', 'LC_ALL=C.UTF-8', 'apt-cache', 'policy', serverPackage], queryOptions);
  if (output.code !== 0) throw aptError(host, `cannot list the versions of ${serverPackage}`, output);
  return parseVersions(output.stdout);
}

const serverPackage = 'rabbitmq-server';
const queryOptions = { deadline: 120_000 };
export const packageSpec = ({ name, version }: Package): string => `${name}=${version}`;

const aptError = ({ name }: Host, problem: string, output: Output): CheckFailed =>
  new CheckFailed(`apt on ${name} ${problem}`, { hint: aptErrorText(output) });

/** Parses the output of `installedScript`. Throws CheckFailed when the machine has no such package. */
function parseInstalled(text: string, packageName: string, host: string): InstalledPackages {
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
function parseVersions(policy: string): readonly string[] {
  return policy.split('\n').flatMap((line) => /^ (?:\*\*\*| {3}) (\S+)(?: -?\d+)?$/.exec(line)?.[1] ?? []);
}

/** Parses `Inst name [old] (new …)` and `Remv name [old]` lines. */
function parseChanges(simulation: string): readonly PackageChange[] {
  return simulation.split('\n').flatMap((line) => {
    const [, verb, name = '', from, to] = /^(Inst|Remv) (\S+)(?: \[([^\]]+)\])?(?: \((\S+))?/.exec(line) ?? [];
    return verb === undefined ? [] : [{ name, from, to: verb === 'Inst' ? to : undefined }];
  });
}

/** Whether apt failed because a repository was unreachable or lacks a listed file. */
const isFetchFailure = ({ stderr }: Output): boolean => /^E: (Failed|Unable) to fetch/m.test(stderr);

/** Extracts apt's error text: unmet dependencies from stdout, the rest from stderr. */
function aptErrorText({ stdout, stderr }: Output): string {
  const [, unmet = ''] = stdout.split(/^The following packages have unmet dependencies:\n/m);
  const errors = stderr.split('\n').filter((line) => !line.startsWith('W:'));
  const message = `${unmet}${errors.join('\n')}`.trim() || stdout.trim();
  return message.split('\n').slice(-12).join('\n');
}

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
