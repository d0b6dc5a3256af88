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
  versionsScript,
} from './dnf-scripts.js';
import { dnfErrorText, isFetchFailure, parseChanges, parseInstalled, parseVersions } from './dnf-text.js';
import type { Package, PackageManager } from './package-manager.js';
import { findVersion } from './package-version.js';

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
        hint: `Its repositories have ${versions.join(', ') || 'none'}. To check for newer versions, run dnf makecache --refresh on ${host.name}.`,
      });
    },
    changes: async (version) => {
      const output = await asRoot(simulateScript, [`${serverPackage}-${version}`]);
      const changes = parseChanges(output.stdout);
      if (changes !== undefined) return changes;
      if (isFetchFailure(output)) throw downloadError(host, `${serverPackage} ${version}`, output);
      throw dnfError(host, `cannot install ${serverPackage} ${version}`, output);
    },
    stage: async (version, deadline = 1_800_000) => {
      const output = await asRoot(stageScript, [`${serverPackage}-${version}`], deadline);
      if (output.code !== 0) throw downloadError(host, `${serverPackage} ${version}`, output);
    },
    installArgv: (version) => ['sh', '-c', installScript, 'rabbitctl', brokerUnit, `${serverPackage}-${version}`],
    restoreArgv: (packages) => ['sh', '-c', restoreScript, 'rabbitctl', brokerUnit, ...packages.map(packageSpec)],
    wayBack: (packages) => [
      ['dnf', 'versionlock', 'delete', serverPackage],
      ['dnf', 'install', '--allowerasing', ...packages.map(packageSpec)],
      ['systemctl', 'unmask', '--runtime', brokerUnit],
      ['systemctl', 'start', brokerUnit],
    ],
    hold: async (held) => {
      const action = held ? 'hold' : 'unhold';
      const output = await asRoot(holdScript, [action, serverPackage]);
      if (output.code === 0) return;
      if (!/No such command/.test(output.stderr)) throw dnfError(host, `cannot ${action} ${serverPackage}`, output);
      throw new CheckFailed(
        `dnf on ${host.name} cannot ${action} ${serverPackage}: the versionlock plugin is missing`,
        {
          hint: `Install it on ${host.name}: dnf install 'dnf-command(versionlock)'`,
        },
      );
    },
  };
}

const serverPackage = 'rabbitmq-server';
const packageSpec = ({ name, version }: Package): string => `${name}-${version}`;

const dnfError = ({ name }: Host, what: string, output: Output): CheckFailed =>
  new CheckFailed(`dnf on ${name} ${what}`, { hint: dnfErrorText(output) });

function downloadError(host: Host, what: string, output: Output): CheckFailed | Unavailable {
  if (!isFetchFailure(output)) return dnfError(host, `cannot download ${what}`, output);
  return new Unavailable(`${host.name} cannot download ${what}: its repository does not answer`, {
    hint: dnfErrorText(output),
  });
}
