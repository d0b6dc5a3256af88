import { CheckFailed, DataError, Unavailable } from '../../errors.ts';
import type { Host, Output } from '../../ssh/host.ts';
import { runAsRoot } from '../../ssh/sudo.ts';
import { commandOnMachine } from '../../text/advice.ts';
import { brokerUnit } from '../broker/broker-service.ts';
import {
  erlangOffersScript,
  holdScript,
  installedScript,
  installScript,
  restoreScript,
  simulateScript,
  stageScript,
  unpackScript,
  versionsScript,
} from './dnf-scripts.ts';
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

export const dnf: PackageSystem = {
  detect: `rpm -q rabbitmq-server >/dev/null 2>&1 && { command -v dnf >/dev/null 2>&1 || ! echo 'an RPM, but dnf is missing'; }`,
  open: dnfPackages,
  versions: dnfVersions,
  unpackArgv: (version, erlang) => ['sh', '-c', unpackScript, 'rabbitctl', version, ...erlang.map(packageSpec)],
  unholdArgv: ['dnf', 'versionlock', 'delete', 'rabbitmq-server'],
};

/**
 * Manages RabbitMQ as an RPM with dnf 4 or 5. Versions are VERSION-RELEASE as rpm prints them: `4.0.5-1.el8`. Like dnf,
 * checks root's cache first, then the repositories.
 */
export function dnfPackages(host: Host): PackageManager {
  const asRoot = (script: string, values: readonly string[], deadline = 300_000): Promise<Output> =>
    runAsRoot(host, ['sh', '-c', script, 'rabbitctl', ...values], { deadline });
  return {
    name: 'dnf',
    installed: async () => {
      const output = await host.run(['sh', '-c', installedScript, 'rabbitctl', serverPackage], { deadline: 120_000 });
      if (output.code !== 0) throw dnfError(host, 'cannot list installed packages with rpm', output);
      return parseInstalled(output.stdout, serverPackage, host.name);
    },
    candidate: async (target) => {
      const queryVersions = (...options: string[]) => asRoot(versionsScript, [serverPackage, ...options]);
      const cached = parseVersions((await queryVersions('--cacheonly')).stdout);
      const inCache = cached.known ? findVersion(cached.versions, target) : undefined;
      if (inCache !== undefined) return inCache;
      const output = await queryVersions();
      const { versions } = parseVersions(output.stdout);
      const found = findVersion(versions, target);
      if (found !== undefined) return found;
      if (output.code !== 0 || isFetchFailure(output))
        throw downloadError(host, `the versions of ${serverPackage}`, output);
      throw new DataError(`${serverPackage} ${target} is not available on ${host.name}`, {
        hint: `Its repositories have ${versions.join(', ') || 'none'}. Check for newer versions ${commandOnMachine(host.name, ['dnf', 'makecache', '--refresh'])}`,
      });
    },
    erlangOffers: async () => {
      const output = await asRoot(erlangOffersScript, []);
      if (output.code !== 0) throw downloadError(host, 'the versions of Erlang', output);
      return rowsOf(output.stdout, 'offer').map(([name = '', version = '']) => ({ name, version }));
    },
    // `dnf upgrade` never downgrades, and the installation renews the version locks.
    pinnedDowngrades: async () => [],
    changes: async (version, erlang = []) => {
      const output = await asRoot(simulateScript, specsOf(version, erlang));
      const changes = parseChanges(output.stdout);
      if (changes !== undefined) return changes;
      if (isFetchFailure(output)) throw downloadError(host, withErlangText(version, erlang), output);
      throw dnfError(host, `cannot install ${withErlangText(version, erlang)}`, output);
    },
    stage: async (version, deadline = 1_800_000, erlang = []) => {
      const output = await asRoot(stageScript, specsOf(version, erlang), deadline);
      if (output.code !== 0) throw downloadError(host, withErlangText(version, erlang), output);
      return gonePackages(
        output.stdout,
        'Add a repository that has these versions. createrepo_c makes one from a directory of RPM files.',
      );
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
    wayBack: (packages, erlang = []) => [
      ['dnf', 'versionlock', 'delete', serverPackage, ...erlang.map(({ name }) => name)],
      ['dnf', 'install', '--allowerasing', ...packages.map(packageSpec)],
      ['systemctl', 'unmask', '--runtime', brokerUnit],
    ],
    hold: async (held) => {
      const action = held ? 'hold' : 'unhold';
      const output = await asRoot(holdScript, [action, serverPackage]);
      if (output.code === 0) return;
      if (!/No such command/.test(output.stderr)) throw dnfError(host, `cannot ${action} ${serverPackage}`, output);
      throw new CheckFailed(
        `dnf on ${host.name} cannot ${action} ${serverPackage}: the versionlock plugin is missing`,
        {
          hint: `Install it ${commandOnMachine(host.name, ['dnf', 'install', 'dnf-command(versionlock)'])}`,
        },
      );
    },
  };
}

async function dnfVersions(host: Host): Promise<readonly string[]> {
  const output = await runAsRoot(host, ['sh', '-c', versionsScript, 'rabbitctl', serverPackage], { deadline: 300_000 });
  if (output.code !== 0 || isFetchFailure(output))
    throw downloadError(host, `the versions of ${serverPackage}`, output);
  return parseVersions(output.stdout).versions;
}

const serverPackage = 'rabbitmq-server';
const packageSpec = ({ name, version }: Package): string => `${name}-${version}`;
const specsOf = (version: string, erlang: readonly Package[]) =>
  [{ name: serverPackage, version }, ...erlang].map(packageSpec);

const dnfError = ({ name }: Host, what: string, output: Output): CheckFailed =>
  new CheckFailed(`dnf on ${name} ${what}`, { hint: dnfErrorText(output) });

function downloadError(host: Host, what: string, output: Output): CheckFailed | Unavailable {
  // With repo_gpgcheck=1, dnf asks once about a repository's key, even after `rpm --import`.
  if (/repomd\.xml GPG signature verification error/.test(`${output.stdout}${output.stderr}`))
    return new CheckFailed(`${host.name} cannot download ${what}: dnf does not trust the signature of a repository`, {
      hint: `${dnfErrorText(output)}\nIf the repository is new, check and accept its key as root ${commandOnMachine(host.name, ['dnf', 'makecache'])}`,
    });
  if (!isFetchFailure(output)) return dnfError(host, `cannot download ${what}`, output);
  return new Unavailable(`${host.name} cannot download ${what}: its repository does not answer`, {
    hint: dnfErrorText(output),
  });
}

/** Parses the output of `installedScript`. Throws CheckFailed when the machine has no such package. */
export function parseInstalled(text: string, packageName: string, host: string): InstalledPackages {
  const packages = rowsOf(text, 'package')
    .toSorted()
    .map(([name = '', version = '', time]) => ({
      name,
      version,
      time: Number(time),
    }));
  // After an interrupted transaction, both versions may be installed.
  const servers = packages.filter(({ name }) => name === packageName);
  const [first] = servers;
  if (first === undefined) {
    throw new CheckFailed(`${host} has no package ${packageName}`, {
      hint: 'If it was installed another way, use --packages command.',
    });
  }
  const runtime = erlangRuntime(packages);
  return {
    version: servers.map(({ version }) => version).join(' and '),
    rabbitmq: rabbitVersion(first.version),
    installedAt: Math.max(...servers.map(({ time }) => time)),
    ...(runtime !== undefined && { erlangInstalledAt: runtime.time }),
    held: isLocked(text, packageName),
    packages: packages.map(({ name, version }) => ({ name, version })),
  };
}

/** dnf 4 has one lock per line, `rabbitmq-server-0:4.0.5-1.el8.*`, with `!` for excludes. dnf 5 has TOML tables. */
function isLocked(text: string, packageName: string): boolean {
  if (text.split('\n').some((line) => line.startsWith(`${packageName}-`))) return true;
  const [, ...tables] = text.split(/^\[\[packages\]\]$/m);
  return tables.some((table) => table.includes(`name = "${packageName}"`) && !/comparator = "!="/.test(table));
}

/** Parses the output of `versionsScript`, newest first. `known` is true if dnf listed any available version. */
function parseVersions(text: string): { readonly versions: readonly string[]; readonly known: boolean } {
  const available = text.split('\n').filter((line) => /^\d\S*-\S+$/.test(line));
  const installed = rowsOf(text, 'installed').map(([version = '']) => version);
  const versions = [...new Set([...available, ...installed])];
  return {
    versions: versions.toSorted((one, other) => numericCollator.compare(other, one)),
    known: available.length > 0,
  };
}

const numericCollator = new Intl.Collator('en', { numeric: true });

/**
 * Parses a transaction table (`name arch [epoch:]version repository size` under headings such as `Upgrading:`) and the
 * installed versions. Returns undefined if there is no table because dnf could not resolve the transaction.
 */
function parseChanges(text: string): readonly PackageChange[] | undefined {
  if (text.trim() === '') return [];
  const [table, summary] = text.split(/^Transaction Summary:?$/m);
  if (table === undefined || summary === undefined) return /^Nothing to do\.$/m.test(text) ? [] : undefined;
  const old = new Map(rowsOf(text, 'was').map(([name = '', version]) => [name, version]));
  return sectionsOf(table).flatMap(([heading, rows]) => {
    if (!/^(Installing|Upgrading|Downgrading|Removing)\b/.test(heading)) return [];
    return rows.map(([name = '', , version = '']) => {
      const to = version.replace(/^\d+:/, '');
      return heading.startsWith('Removing') ? { name, from: to, to: undefined } : { name, from: old.get(name), to };
    });
  });
}

/** If a name is too long for its column, the row continues on the next line, indented further. */
function sectionsOf(table: string): readonly (readonly [string, readonly string[][]])[] {
  const sections: [string, string[][]][] = [];
  for (const line of table.split('\n')) {
    const rows = sections.at(-1)?.[1];
    if (/^\S.*:$/.test(line)) sections.push([line, []]);
    else if (/^ \S/.test(line)) rows?.push(line.trim().split(/\s+/));
    else if (/^ {2,}(?!replacing )\S/.test(line)) rows?.at(-1)?.push(...line.trim().split(/\s+/));
  }
  return sections;
}

/** Whether dnf failed because a repository did not answer. */
export const isFetchFailure = ({ stdout, stderr }: Output): boolean =>
  /Failed to download|Cannot download|Curl error|Librepo error|No more mirrors/i.test(`${stdout}${stderr}`);

/** Extracts dnf's error text, without progress output and suggested workarounds. */
function dnfErrorText({ stdout, stderr }: Output): string {
  const lines = (stderr.trim() || stdout.trim()).split('\n').filter((line) => line.trim() !== '' && !noise.test(line));
  return [...new Set(lines)].slice(-12).join('\n');
}

const noise = new RegExp(
  [
    '^(Updating and loading|Repositories loaded|Last metadata|Total size|After this|The operation will|was |-+$)',
    '^(Ignoring repositories|You can try|  --skip|\\[\\d+/\\d+\\]| \\S.*%)',
  ].join('|'),
);

const rowsOf = (text: string, word: string): readonly string[][] =>
  text.split('\n').flatMap((line) => (line.startsWith(`${word} `) ? [line.trim().split(' ').slice(1)] : []));
