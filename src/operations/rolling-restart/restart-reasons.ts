import { posix } from 'node:path';
import { joinNames } from '../../checks/finding.ts';
import type { MemberSurvey } from '../../checks/survey/survey.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { CliError } from '../../errors.ts';
import { script } from '../../ssh/script.ts';
import { runAsOwner } from '../../ssh/sudo.ts';

/** Lists what has changed on a node since its broker started. A node that cannot be inspected has that as its reason. */
export async function restartReasons(surveyed: MemberSurvey, { reboot }: RunOptions): Promise<readonly string[]> {
  const { member, name, installed } = surveyed;
  const unknown = (why: string) => [`not checked: ${why}`];
  if (installed === undefined) return unknown('its packages are unknown');
  try {
    const argv = ['sh', '-c', changesScript, 'rabbitctl', name, ...loadedFiles(surveyed)];
    const { code, stdout, stderr } = await runAsOwner(member.node.host, argv, { deadline: 60_000 });
    if (code !== 0) return unknown(stderr.trim().split('\n').at(-1) || `its machine answered with code ${code}`);
    const rows = [...stdout.matchAll(/^(\w+) ([\d.]+) ?(.*)$/gm)];
    const timeOf = (kind: string) => Number(rows.find((row) => row[1] === kind)?.[2]);
    const pathsOf = (kind: string, after = -1) => [
      ...new Set(rows.flatMap(([, found, time, path = '']) => (found === kind && Number(time) > after ? path : []))),
    ];
    const start = timeOf('start');
    if (Number.isNaN(start)) return unknown('the start time of its broker is unknown');
    const files = pathsOf('file', start);
    const directories = pathsOf('directory', start).filter((path) => !files.some((one) => posix.dirname(one) === path));
    const libraries = pathsOf('library').map((path) => posix.basename(path));
    const isInstalled = (time = 0) => time > start;
    return [
      ...pathsOf('unknown').flatMap((path) => unknown(`rabbitctl cannot resolve the path ${path}`)),
      ...files.map((path) => `${path} has changed`),
      ...directories.map((path) => `a file in ${path} was added, replaced or removed`),
      ...(isInstalled(installed.installedAt) ? [`rabbitmq-server ${installed.version} was installed`] : []),
      ...(isInstalled(installed.erlangInstalledAt) ? ['an Erlang package was installed'] : []),
      ...(libraries.length > 0 ? [`it has loaded libraries that were replaced: ${joinNames(libraries)}`] : []),
      ...(reboot ? pathsOf('reboot').map((path) => `${path} exists`) : []),
      ...(reboot ? pathsOf('kernel', timeOf('boot')).map((path) => `${path} was installed after the boot`) : []),
    ];
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    return unknown(error.message);
  }
}

/** The files of settings that the running broker has read. Empty if it has no statistics. */
export const loadedFiles = ({ name, view = [] }: MemberSurvey): readonly string[] =>
  view.find((node) => node.name === name)?.config_files ?? [];

export const changesScript = script('operations/rolling-restart/scripts/changes-since-start.sh');
