import { commandOnMachine } from '../../advice.js';
import { CheckFailed, DataError, Unavailable } from '../../errors.js';
import { brokerUnit } from '../broker-service.js';
import type { Host, Output } from '../host.js';
import { runAsRoot } from '../sudo.js';
import {
  holdScript,
  installedScript,
  installScript,
  restoreScript,
  simulateScript,
  stageScript,
} from './apt-scripts.js';
import type { InstalledPackages, Package, PackageChange, PackageManager } from './package-manager.js';
import { findVersion, rabbitVersion } from './package-version.js';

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

export const aptError = ({ name }: Host, problem: string, output: Output): CheckFailed =>
  new CheckFailed(`apt on ${name} ${problem}`, { hint: aptErrorText(output) });

/** Parses the output of `installedScript`. Throws CheckFailed when the machine has no such package. */
export function parseInstalled(text: string, packageName: string, host: string): InstalledPackages {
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
export function parseVersions(policy: string): readonly string[] {
  return policy.split('\n').flatMap((line) => /^ (?:\*\*\*| {3}) (\S+)(?: -?\d+)?$/.exec(line)?.[1] ?? []);
}

/** Parses `Inst name [old] (new …)` and `Remv name [old]` lines. */
export function parseChanges(simulation: string): readonly PackageChange[] {
  return simulation.split('\n').flatMap((line) => {
    const [, verb, name = '', from, to] = /^(Inst|Remv) (\S+)(?: \[([^\]]+)\])?(?: \((\S+))?/.exec(line) ?? [];
    return verb === undefined ? [] : [{ name, from, to: verb === 'Inst' ? to : undefined }];
  });
}

/** Whether apt failed because a repository was unreachable or lacks a listed file. */
export const isFetchFailure = ({ stderr }: Output): boolean => /^E: (Failed|Unable) to fetch/m.test(stderr);

/** Extracts apt's error text: unmet dependencies from stdout, the rest from stderr. */
function aptErrorText({ stdout, stderr }: Output): string {
  const [, unmet = ''] = stdout.split(/^The following packages have unmet dependencies:\n/m);
  const errors = stderr.split('\n').filter((line) => !line.startsWith('W:'));
  const message = `${unmet}${errors.join('\n')}`.trim() || stdout.trim();
  return message.split('\n').slice(-12).join('\n');
}
