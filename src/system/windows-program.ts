import { type ChildProcess, type SpawnOptions, spawn as spawnDirectly } from 'node:child_process';
import { readFileSync, statSync } from 'node:fs';
import { spawn as spawnThroughCmd } from 'cross-spawn';
import { ConfigError } from '../errors.ts';
import { isExecutable, programFile, shellArgv } from './platform.ts';

/**
 * Node's `spawn` for Windows. Only cmd.exe runs a `.cmd` or `.bat` file, so cross-spawn quotes each argument for it.
 * Throws ConfigError for what cannot be quoted, such as a line break, which would end the command of cmd.exe.
 */
export function spawn(name: string, rest: readonly string[], options: SpawnOptions): ChildProcess {
  const isShellLine = String([name, ...rest].slice(0, -1)) === String(shellArgv('', true).slice(0, -1));
  if (isShellLine) return spawnDirectly(fileOf(name), rest, { ...options, windowsVerbatimArguments: true });
  const [command, ...args] = [...windowsCommand(name), ...rest];
  if (!/\.(bat|cmd)$/i.test(command) || !isExecutable(command)) return spawnDirectly(command, args, options);
  try {
    return spawnThroughCmd(command, args, options);
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code !== 'ERR_INVALID_ARG_VALUE') throw cause;
    const rule = 'a batch file takes no argument with a line break, and its path cannot contain ^ or %';
    throw new ConfigError(`${name} cannot be started: ${rule}`, { cause });
  }
}

/** False for a missing program, and for a file such as `check.ps1`, which cmd.exe would open in an editor. */
export function canStartOnWindows(name: string): boolean {
  const [program] = windowsCommand(name);
  return hasProgramType(program) && isExecutable(program);
}

/** The file of a program. A script that begins with `#!` comes after the file of its interpreter. */
export function windowsCommand(name: string): readonly [string, ...string[]] {
  const named = fileOf(name);
  const file = hasProgramType(named) ? named : (programTypes.map((type) => named + type).find(isExecutable) ?? named);
  if (hasProgramType(file) || !isExecutable(file) || !statSync(file).isFile()) return [file];
  const interpreter = /^#! ?(?:\S*\/env )?(?:\S*\/)?(\S+)/.exec(readFileSync(file, 'latin1'))?.[1];
  return interpreter === undefined ? [file] : [fileOf(interpreter), file];
}

const programTypes = ['.com', '.exe', '.bat', '.cmd'];

const hasProgramType = (file: string): boolean => programTypes.includes(file.slice(-4).toLowerCase());

/** cross-spawn would find a bare name in the current directory. */
const fileOf = (name: string): string => programFile(name, programTypes, process.env, true);
