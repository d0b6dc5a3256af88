// What differs if SSH starts on Windows, whose `ssh` is Microsoft's or that of Git for Windows, or ends there.
import { existsSync } from 'node:fs';
import { ConfigError } from '../errors.ts';
import { isWindowsNull, programFile } from '../system/platform.ts';

type Environment = Readonly<Record<string, string | undefined>>;

/** The start of a path as either `ssh -G` prints it. */
export const windowsPathStart = String.raw`[/~%$]|[A-Za-z]:[\\/]|\\\\|__PROGRAMDATA__|(?:NUL|nul)(?: |$)`;

/** Translates a path of `ssh -G` into one that Windows opens. */
export function windowsPath(path: string, env: Environment): string {
  return path
    .replace(/^__PROGRAMDATA__/, () => env.ProgramData ?? 'C:\\ProgramData')
    .replace(/^(?=\/etc\/)/, () => rootOfSsh(env) ?? '')
    .replace(/^(?:\/cygdrive)?\/([a-z]):?(?=\/)/i, '$1:');
}

/** Returns the folder that the ssh of Git, MSYS2 or Cygwin calls `/`. Undefined for any other, such as a shim for them. */
function rootOfSsh(env: Environment): string | undefined {
  const [, bin, root] =
    /^((.+?)(?:[\\/]usr)?[\\/]bin)[\\/]ssh\.exe$/i.exec(programFile('ssh', ['.exe'], env, true)) ?? [];
  return bin && ['msys-2.0.dll', 'cygwin1.dll'].some((library) => existsSync(`${bin}/${library}`)) ? root : undefined;
}

/** Throws ConfigError for a file inside the root of Cygwin or MSYS2: without its entries, a changed key would pass as new. */
export function windowsKnownHosts(files: readonly string[]): readonly string[] {
  const real = files.filter((file) => !isWindowsNull(file, true));
  const lost = real.find((file) => /^\/(?!\/)/.test(file));
  if (lost === undefined) return real;
  throw new ConfigError(`ssh keeps known hosts in ${lost}, which is not a path of Windows`, {
    hint: 'In ~/.ssh/config, write UserKnownHostsFile and GlobalKnownHostsFile with their drive letter.',
  });
}

/** An agent is a named pipe. The socket that Git Bash puts into SSH_AUTH_SOCK is open only to Git's own programs. */
export function windowsAgent(socket = ''): string {
  const pipe = socket.replaceAll('/', '\\');
  return /^\\\\[.?]\\pipe\\/i.test(pipe) ? pipe : String.raw`\\.\pipe\openssh-ssh-agent`;
}

/** The system's ssh is used through a master connection, which Windows lacks. */
export const noSystemSsh = (host: string, reason: string): ConfigError =>
  new ConfigError(`${host} needs the system's ssh, which rabbitctl cannot use on Windows: ${reason}`, {
    hint: 'Put its plain host key into a file, and set known_hosts and a config_file without that option under ssh. Or run rabbitctl in WSL.',
  });

export const windowsBrokerHint = 'A broker on Windows gets only the commands that HTTP answers: pass --api-only.';

/** True for what cmd.exe or PowerShell answer, in any language, to a line of `commandLine`. */
export const isWindowsRefusal = (text: string): boolean => /['"«] ?exec ?['"»]/.test(text);
