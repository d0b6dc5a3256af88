import { CheckFailed, DataError, Unavailable } from '../../errors.js';
import { runAsRoot } from '../as-root.js';
import type { Host, Output } from '../host.js';
import { brokerUnit } from '../node-broker.js';
import {
  holdScript,
  installedScript,
  installScript,
  restoreScript,
  simulateScript,
  stageScript,
} from './apt-scripts.js';
import { aptErrorText, isFetchFailure, parseChanges, parseInstalled, parseVersions } from './apt-text.js';
import type { Package, PackageManager } from './package-manager.js';
import { findVersion } from './package-version.js';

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
      const output = await host.run(['env', 'LC_ALL=C.UTF-8', 'apt-cache', 'policy', serverPackage], queryOptions);
      if (output.code !== 0) throw aptError(host, `cannot list the versions of ${serverPackage}`, output);
      const versions = parseVersions(output.stdout);
      const found = findVersion(versions, target);
      if (found !== undefined) return found;
      throw new DataError(`${serverPackage} ${target} is not available on ${host.name}`, {
        hint: `Its package lists have ${versions.join(', ') || 'none'}. To refresh them, run apt-get update on ${host.name}.`,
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
      ['systemctl', 'start', brokerUnit],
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

const serverPackage = 'rabbitmq-server';
const queryOptions = { deadline: 120_000 };
const packageSpec = ({ name, version }: Package): string => `${name}=${version}`;

const aptError = ({ name }: Host, problem: string, output: Output): CheckFailed =>
  new CheckFailed(`apt on ${name} ${problem}`, { hint: aptErrorText(output) });
