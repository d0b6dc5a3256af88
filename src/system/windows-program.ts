// @ts-expect-error The package has no types, and those of DefinitelyTyped lack this function.
import crossSpawn from 'cross-spawn';
import { ConfigError } from '../errors.js';
import { isExecutable, programFile, shellArgv } from './platform.js';

/** The arguments for `spawn` or `execFile`. */
export interface Launch {
  readonly command: string;
  readonly args: readonly string[];
  readonly options: { readonly windowsVerbatimArguments?: boolean };
}

/**
 * Says how Windows starts an argv. Only cmd.exe runs a `.cmd` or `.bat` file, so cross-spawn quotes each argument for it.
 * A missing program is left to `spawn`. Throws ConfigError for a line break, which would end the command of cmd.exe.
 */
export function windowsLaunch(argv: readonly string[]): Launch {
  const [name = '', ...args] = argv;
  const command = fileOf(name);
  const isShellLine = String(argv.slice(0, -1)) === String(shellArgv('', true).slice(0, -1));
  if (isShellLine) return { command, args, options: { windowsVerbatimArguments: true } };
  if (/\.(exe|com)$/i.test(command) || !canStartOnWindows(command)) return { command, args, options: {} };
  try {
    const launch = parse(command, args);
    return { ...launch, command: fileOf(launch.command) };
  } catch (cause) {
    throw new ConfigError(`${name} cannot be started: a batch file takes no argument with a line break`, { cause });
  }
}

/** False for a missing program, and for a file such as `check.ps1`, which cmd.exe would open in an editor. */
export function canStartOnWindows(program: string): boolean {
  const file = fileOf(program);
  return hasProgramType(file) ? isExecutable(file) : hasProgramType(parse(file, []).file ?? '');
}

const programTypes = ['.com', '.exe', '.bat', '.cmd'];

const hasProgramType = (file: string): boolean => programTypes.includes(file.slice(-4).toLowerCase());

/** cross-spawn would find a bare name in the current directory. */
const fileOf = (name: string): string => programFile(name, programTypes, process.env, true);

const parse: (command: string, args: readonly string[]) => Launch & { readonly file?: string } = crossSpawn._parse;
