// A plan names local files and programs. It may have been made on Windows and go on elsewhere, or the other way round.
import { delimiter, posix, resolve, win32 } from 'node:path';
import type { Verdict } from '../../checks/preflight/verdict.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { isExecutable, isOutsideProfile, isWindows, isWindowsPath } from '../../system/platform.ts';
import type { OperationSpec } from '../engine/operation-spec.ts';
import type { Plan } from '../records/plan.ts';

/** Replaces each local path of the other system by its last name in the working directory. `moved` says so for each. */
export function withLocalPaths(
  { localFiles = [] }: Pick<OperationSpec, 'localFiles'>,
  plan: Plan,
  windows = isWindows,
): { readonly plan: Plan; readonly moved: readonly string[] } {
  const foreign = Object.entries(plan.options)
    .filter(([name, path]) => ['backupDir', 'put', ...localFiles].includes(name) && isForeign(path, windows))
    .map(([name, path]) => ({ name, path, here: resolve((windows ? posix : win32).basename(path)) }));
  return {
    plan: {
      ...plan,
      options: { ...plan.options, ...Object.fromEntries(foreign.map(({ name, here }) => [name, here])) },
    },
    moved: foreign.map(
      ({ path, here }) => `${path} is a path of another operating system, so the run uses ${here} instead`,
    ),
  };
}

const isForeign = (path: unknown, windows: boolean): boolean =>
  typeof path === 'string' && (windows ? path.startsWith('/') : isWindowsPath(path));

/** Returns a blocker for each local hook or command that this system cannot start. */
export async function programVerdicts(
  { options, fromWindows }: Pick<Plan, 'options' | 'fromWindows'>,
  windows = isWindows,
): Promise<readonly Verdict[]> {
  const { hookBefore, hookAfter, hookSwitch, commands } = options;
  const programs = [
    ...[hookBefore, hookAfter, hookSwitch].map((hook) => (hook?.where === 'local' ? hook.argv : undefined)),
    ...(commands?.where === 'local'
      ? [commands.stage, commands.stop, commands.install, commands.start, commands.version]
      : []),
  ].flatMap((argv) => argv?.[0] ?? []);
  // A missing hook of a move would show only during its outage.
  const mustExist = fromWindows || hookSwitch !== undefined;
  const canStart = windows
    ? (await import('../../system/windows-program.ts')).canStartOnWindows
    : (program: string) => !isWindowsPath(program) && (!mustExist || canStartOnPosix(program));
  return [...new Set(programs)]
    .filter((program) => !/\{\w+\}/.test(program) && !canStart(program))
    .map((program) => ({
      check: 'programs',
      level: 'blocker',
      problem: `this machine cannot start the program ${program}`,
      ...(windows && {
        advice: 'Name an existing .exe, .cmd or .bat file. Any other script needs its interpreter first',
      }),
    }));
}

/** WSL shows a batch file as executable. */
function canStartOnPosix(program: string): boolean {
  const folders = program.includes('/') ? [''] : (process.env.PATH ?? '/usr/bin:/bin').split(delimiter);
  return !/\.(cmd|bat)$/i.test(program) && folders.some((folder) => isExecutable(resolve(folder, program)));
}

/** Returns a warning for a backup, and for the journals, in a folder of Windows that other users may be able to open. */
export function folderVerdicts(
  { backupDir }: RunOptions,
  stateDirectory?: string,
  windows = isWindows,
): readonly Verdict[] {
  const warn = (folder: string | undefined, risk: string, advice: string): readonly Verdict[] => {
    if (folder === undefined || !isOutsideProfile(folder, process.env, windows)) return [];
    const problem = `${risk}, and ${folder} is outside your own folders`;
    return [{ check: 'private-folder', level: 'warning', problem, advice }];
  };
  return [
    ...warn(backupDir, 'the backup holds secrets', 'Make sure that only you can read it'),
    ...warn(
      stateDirectory,
      'resume runs the programs that a journal names',
      'Make sure that only you can read and change it',
    ),
  ];
}
