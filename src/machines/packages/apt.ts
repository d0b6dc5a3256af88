import { CheckFailed, DataError, Unavailable } from '../../errors.ts';
import type { Host, Output } from '../../ssh/host.ts';
import { runAsRoot } from '../../ssh/sudo.ts';
import { commandOnMachine } from '../../text/advice.ts';
import { brokerUnit } from '../broker/broker-service.ts';
import { type PolicyEntry, parsePolicy, permittedPackages, pinnedDowngrades } from './apt-policy.ts';
import {
  holdScript,
  installedScript,
  installFunction,
  installScript,
  preferErlangFunction,
  restoreScript,
  simulateScript,
  stageScript,
  unpackScript,
} from './apt-scripts.ts';
import { erlangRuntime, withErlangText } from './erlang-packages.ts';
import {
  findVersion,
  gonePackages,
  type InstalledPackages,
  type Package,
  type PackageChange,
  type PackageManager,
  type PackageSystem,
  rabbitVersion,
} from './package-manager.ts';

export const apt: PackageSystem = {
  // A removed package may have left its configuration files.
  detect: `case $(dpkg-query -W -f '\${db:Status-Status}' rabbitmq-server 2>/dev/null) in '' | not-installed | config-files) false ;; esac`,
  open: aptPackages,
  versions: aptVersions,
  unpackArgv: (version, erlang) => ['sh', '-c', unpackScript, 'rabbitctl', version, ...erlang.map(packageSpec)],
  unholdArgv: ['apt-mark', 'unhold', 'rabbitmq-server'],
};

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
    erlangOffers: async () => permittedPackages(await readPolicy(host, 'Erlang', [erlangPattern])),
    pinnedDowngrades: async (packages) => {
      const names = packages.map(({ name }) => name);
      return pinnedDowngrades(await readPolicy(host, 'the packages', names), packages);
    },
    changes: async (version, erlang = []) => {
      const values = [erlangRuntime(erlang)?.version ?? '', ...specsOf(version, erlang)];
      const output = await host.run(['sh', '-c', simulateScript, 'rabbitctl', ...values], queryOptions);
      if (output.code !== 0) throw aptError(host, `cannot install ${withErlangText(version, erlang)}`, output);
      if (/^The following packages will be DOWNGRADED:$/m.test(output.stdout)) {
        throw new DataError(`${serverPackage} ${version} is older than the version on ${host.name}`, {
          hint: 'A rolling upgrade cannot downgrade. To abort an unfinished one, use its abort subcommand.',
        });
      }
      return parseChanges(output.stdout);
    },
    stage: async (version, deadline = 1_800_000, erlang = []) => {
      const argv = ['sh', '-c', stageScript, 'rabbitctl', ...specsOf(version, erlang)];
      const output = await runAsRoot(host, argv, { deadline });
      if (output.code === 0) return gonePackages(output.stdout, provideAdvice);
      if (!isFetchFailure(output)) throw aptError(host, `cannot download ${withErlangText(version, erlang)}`, output);
      throw new Unavailable(`${host.name} cannot download ${withErlangText(version, erlang)} from its repository`, {
        hint: aptErrorText(output),
      });
    },
    installArgv: (version, erlang = []) => [
      'sh',
      '-c',
      installScript,
      'rabbitctl',
      brokerUnit,
      ...specsOf(version, erlang),
    ],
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

async function aptVersions(host: Host): Promise<readonly string[]> {
  return serverVersions(await readPolicy(host, serverPackage, [serverPackage]));
}

async function readPolicy(host: Host, subject: string, names: readonly string[]): Promise<readonly PolicyEntry[]> {
  const output = await host.run(['env', 'LC_ALL=C.UTF-8', 'apt-cache', 'policy', ...names], queryOptions);
  if (output.code !== 0) throw aptError(host, `cannot list the versions of ${subject}`, output);
  return parsePolicy(output.stdout);
}

const provideAdvice =
  "Add a repository that has these versions, or put their files into apt's archives: /var/cache/apt/archives/NAME_VERSION_ARCH.deb, with %3a for a colon. dpkg-repack makes such a file from an installed package.";

const serverPackage = 'rabbitmq-server';
const erlangPattern = '^(esl-)?erlang';
const queryOptions = { deadline: 120_000 };
export const packageSpec = ({ name, version }: Package): string => `${name}=${version}`;
const specsOf = (version: string, erlang: readonly Package[]) =>
  [{ name: serverPackage, version }, ...erlang].map(packageSpec);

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
  const complete = packages.filter(({ status }) => status === 'installed');
  const runtime = erlangRuntime(complete)?.name;
  const erlangTime = rows.find(
    ([word, file]) => word === 'list' && file?.replace(/(:.*)?\.list$/, '') === runtime,
  )?.[2];
  return {
    // A half-installed or half-configured package must not equal that version.
    version: server.status === 'installed' ? server.version : `${server.version} (${server.status})`,
    rabbitmq: rabbitVersion(server.version),
    installedAt: Number(rows.find(([word]) => word === 'at')?.[1] || 0),
    ...(erlangTime !== undefined && { erlangInstalledAt: Number(erlangTime) }),
    held: server.want === 'hold',
    packages: complete.map(({ name, version }) => ({ name, version })),
  };
}

const serverVersions = (policy: readonly PolicyEntry[]): readonly string[] =>
  policy.filter(({ name }) => name === serverPackage).map(({ version }) => version);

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
  /** Every version of RabbitMQ's and Erlang's packages. */
  readonly policy: readonly PolicyEntry[];
  readonly changes: readonly PackageChange[];
}

/**
 * Simulates the installation of exactly these packages. A new machine often has no package lists, so this downloads
 * them to a temporary directory. `erlang` is the package version for the parts of Erlang that are not named.
 * Throws CheckFailed if apt refuses, and the errors of `runAsRoot`.
 */
export async function previewInstall(host: Host, packages: readonly Package[], erlang = ''): Promise<InstallPreview> {
  const argv = ['sh', '-c', previewScript, 'rabbitctl', erlang, ...packages.map(packageSpec)];
  const output = await runAsRoot(host, argv, { deadline: 600_000 });
  if (output.code !== 0) throw aptError(host, 'cannot install the packages', output);
  const preferred = /^rabbitmq-server:\n.*\n {2}Candidate: (\d\S*)/m.exec(output.stdout)?.[1] ?? '';
  const policy = parsePolicy(output.stdout);
  return { versions: serverVersions(policy), preferred, policy, changes: parseChanges(output.stdout) };
}

// If one repository fails, another may still have the packages. So the installation decides, not the update.
const previewScript = `${preferErlangFunction}
erlang=$1; shift
lists=$(mktemp -d) || exit
trap 'rm -rf "$lists"' EXIT
trap 'exit 143' HUP INT TERM
chmod 755 "$lists" && mkdir "$lists/partial" || exit
options="-o Dir::State::lists=$lists -o Dir::Cache::pkgcache= -o Dir::Cache::srcpkgcache="
apt-get $options -qq update >&2
apt-cache $options policy rabbitmq-server '${erlangPattern}' || exit
[ $# = 0 ] || apt_with_erlang "$erlang" $options --simulate --no-remove --no-install-recommends --allow-change-held-packages install "$@"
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
