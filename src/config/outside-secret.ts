import { ConfigError } from '../errors.js';
import type { SecretSource, Setting } from './layer.js';
import type { Environment } from './outer-layers.js';
import { readFileOrPipe } from './read-whole.js';

/** Fetches a secret; `kind` names it in messages. Throws ConfigError (missing file, empty value, failed command). */
export async function readSecretFromSource(
  { value, origin }: Setting<SecretSource>,
  kind: 'password' | 'token' | 'client secret',
  env: Environment,
): Promise<string> {
  switch (value.from) {
    case 'environment':
      return env[value.variable] || throwSecretError(`the environment variable ${value.variable} is not set`, origin);
    case 'file':
      return (
        firstLine(await readSecretFile(value.file, kind, origin)) ||
        throwSecretError(`the ${kind} file ${value.file} is empty`, origin)
      );
    case 'command':
      return (
        firstLine(await commandOutput(value.argv, kind, origin)) ||
        throwSecretError(`the ${kind} command ${value.argv[0]} printed nothing`, origin)
      );
  }
}

async function readSecretFile(file: string, kind: string, origin: string): Promise<string> {
  try {
    return await readFileOrPipe(file);
  } catch (cause) {
    return throwSecretError(`the ${kind} file ${file} cannot be read: ${describeErrno(cause)}`, origin, cause);
  }
}

async function commandOutput([command, ...args]: readonly string[], kind: string, origin: string): Promise<string> {
  const { execFile } = await import('node:child_process');
  const { localStream } = await import('../ssh/terminal.js');
  return new Promise((resolve, reject) => {
    // Runs without a shell. Prompts on stderr (touch a key, enter a passphrase) reach the user.
    const child = execFile(command ?? '', args, { timeout: 60_000, maxBuffer: 1 << 20 }, (error, stdout) => {
      if (error === null) resolve(stdout);
      else reject(secretError(`the ${kind} command ${command} failed: ${commandFailure(error)}`, origin, error));
    });
    child.stderr?.pipe(localStream('stderr'));
    child.stdin?.end();
  });
}

function commandFailure(error: Error & { code?: unknown; killed?: boolean; signal?: unknown }): string {
  if (error.killed) return 'it took longer than 60 s';
  return typeof error.code === 'number' ? `exit code ${error.code}` : describeErrno(error);
}

// Avoid error.message: for a child process it contains the whole command line.
const describeErrno = (cause: unknown): string => {
  const code = (cause as NodeJS.ErrnoException).code;
  const words: Readonly<Record<string, string>> = {
    ENOENT: 'no such file',
    EACCES: 'permission denied',
    EISDIR: 'it is a directory',
  };
  return words[String(code)] ?? String(code);
};

const firstLine = (text: string): string => text.split(/\r?\n/, 1)[0] ?? '';

const secretError = (message: string, origin: string, cause?: unknown): ConfigError =>
  new ConfigError(message, { hint: `Configured by ${origin}.`, cause });

/** Throws ConfigError with a hint that says where the source is configured. */
export function throwSecretError(message: string, origin: string, cause?: unknown): never {
  throw secretError(message, origin, cause);
}
