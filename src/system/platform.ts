// How a client on Windows differs. Functions take `windows` as a parameter, so that tests on any system cover both cases.
import { accessSync, constants } from 'node:fs';
import { join, win32 } from 'node:path';

type Environment = Readonly<Record<string, string | undefined>>;

export const isWindows = process.platform === 'win32';

export const nullDevice = isWindows ? 'NUL' : '/dev/null';

/** True for a name of the null device on Windows, where Node would take it for an ordinary file. */
export const isWindowsNull = (path: string, windows = isWindows): boolean =>
  windows && /^(nul|\/dev\/null)$/i.test(path);

/** True for `C:\x`, `C:/x` and `\\server\x`. */
export const isWindowsPath = (path: string): boolean => /^([a-z]:[\\/]|\\\\)/i.test(path);

/** Returns rabbitctl's folder among the user's settings (APPDATA) or local data (LOCALAPPDATA) on Windows. */
export function windowsFolder(env: Environment, variable: 'APPDATA' | 'LOCALAPPDATA'): string {
  const usual = variable === 'APPDATA' ? 'Roaming' : 'Local';
  const profile = env.USERPROFILE ?? process.env.USERPROFILE ?? '';
  return win32.join(env[variable] || win32.join(profile, 'AppData', usual), 'rabbitctl');
}

/** Windows ignores file modes: a file is private only through its folder. True for a path outside the user's folders. */
export function isOutsideProfile(path: string, env: Environment = process.env, windows = isWindows): boolean {
  const asFolder = (name: string) => win32.join(name, '\\').toLowerCase();
  const own = [env.USERPROFILE, env.APPDATA, env.LOCALAPPDATA];
  return windows && !own.some((folder) => folder && asFolder(path).startsWith(asFolder(folder)));
}

/**
 * Returns what `spawn` must get to start a program. Windows would look for a bare name in the current directory first, so
 * it gets the file on the PATH, or else a path in its own folder, for which `spawn` reports a missing program.
 */
export function programFile(
  name: string,
  types: readonly string[] = ['.com', '.exe'],
  env: Environment = process.env,
  windows = isWindows,
): string {
  if (!windows || /[\\/:]/.test(name)) return name;
  const names = types.includes(win32.extname(name).toLowerCase()) ? [name] : types.map((type) => `${name}${type}`);
  const folders = (env.PATH ?? env.Path ?? '').replaceAll('"', '').split(';').filter(win32.isAbsolute);
  const files = folders.flatMap((folder) => names.map((file) => join(folder, file)));
  return files.find(isExecutable) ?? win32.join(env.SystemRoot ?? 'C:\\Windows', 'System32', name);
}

/** On Windows this is true for any file. Unlike `existsSync`, it sees the aliases of the Microsoft Store. */
export function isExecutable(file: string): boolean {
  try {
    accessSync(file, constants.X_OK);
    return true;
  } catch {
    return false;
  }
}

/** Keeps cmd.exe and other children from looking for a program in the current directory. */
export function skipCurrentDirectory(env: NodeJS.ProcessEnv = process.env, windows = isWindows): void {
  if (windows) env.NoDefaultCurrentDirectoryInExePath = '1';
}

/** The argv that gives a user's command line to the system's shell. */
export const shellArgv = (line: string, windows = isWindows): readonly string[] =>
  windows ? ['cmd.exe', '/d', '/s', '/c', `"${line}"`] : ['sh', '-c', line];
