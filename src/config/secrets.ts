import { ConfigError, UsageError } from '../errors.js';
import type { Environment } from './flags-and-env.js';
import type { PasswordSource, SecretSource, Setting, TokenSource } from './layer.js';
import type { ProcessContext } from './process-context.js';
import { readFileOrPipe } from './user-files.js';

/** The available ways to fetch a password. */
export interface PasswordInputs {
  readonly env: Environment;
  /** Asks without echo; absent when there is no terminal. */
  readonly askSecret?: ((prompt: string) => Promise<string>) | undefined;
  /** Reads the first line of stdin, without the line ending. */
  readonly readFirstLine?: (() => Promise<string>) | undefined;
}

/** Fetches each password once for all nodes that share its source and user. Shows one prompt at a time. */
export class Passwords {
  readonly #means: PasswordInputs;
  readonly #fetched = new Map<string, Promise<string>>();
  #asking: Promise<unknown> = Promise.resolve();

  constructor(inputs: PasswordInputs) {
    this.#means = inputs;
  }

  /** Throws ConfigError (no file, empty, the command failed) or UsageError (no terminal to ask on). */
  fetch(source: Setting<PasswordSource>, username: string): Promise<string> {
    const key = JSON.stringify([source.value, username]);
    const cached = this.#fetched.get(key);
    if (cached) return cached;
    const fetched = source.value.from === 'prompt' ? this.#ask(source, username) : this.#fetch(source, username);
    this.#fetched.set(key, fetched);
    return fetched;
  }

  /** Queues prompts, because concurrent ones would compete for input. */
  #ask(source: Setting<PasswordSource>, username: string): Promise<string> {
    const prompted = this.#asking.then(() => this.#fetch(source, username));
    this.#asking = prompted.catch(() => undefined);
    return prompted;
  }

  #fetch(source: Setting<PasswordSource>, username: string): Promise<string> {
    return fetchPassword(source, username, this.#means);
  }
}

async function fetchPassword(
  { value, origin }: Setting<PasswordSource>,
  username: string,
  inputs: PasswordInputs,
): Promise<string> {
  switch (value.from) {
    case 'text':
      return value.text;
    case 'stdin':
      return (await inputs.readFirstLine?.()) || throwSecretError('no password on stdin', origin);
    case 'prompt':
      if (inputs.askSecret) return inputs.askSecret(`Password for ${username}: `);
      throw new UsageError(`the password of ${username} is missing, and there is no terminal to ask for it`, {
        hint: 'Provide it with --password-file, --password-stdin or RABBITCTL_PASSWORD.',
      });
    default:
      return readSecretFromSource({ value, origin }, 'password', inputs.env);
  }
}

/** Fetches each bearer token once for all nodes that share its source, and again when a node refuses it. */
export class Tokens {
  readonly #context: ProcessContext;
  readonly #fetched = new Map<string, Promise<string>>();

  constructor(context: ProcessContext) {
    this.#context = context;
  }

  /**
   * Throws ConfigError (missing file, empty or invalid token), NotPermitted (login failed) or UsageError (no terminal
   * for the login).
   */
  async fetch(source: Setting<TokenSource>, refusedToken?: string): Promise<string> {
    const key = JSON.stringify(source.value);
    const cached = this.#fetched.get(key);
    if (cached && (refusedToken === undefined || (await cached) !== refusedToken)) return cached;
    // Another node's refusal may already have started a refresh. Refreshing twice can invalidate the login.
    const newer = this.#fetched.get(key);
    if (newer && newer !== cached) return newer;
    const fetched = this.#fetch(source, refusedToken);
    this.#fetched.set(key, fetched);
    // Do not cache a failure: a later attempt may succeed.
    fetched.catch(() => this.#fetched.get(key) === fetched && this.#fetched.delete(key));
    return fetched;
  }

  async #fetch({ value, origin }: Setting<TokenSource>, refusedToken: string | undefined): Promise<string> {
    if (value.from !== 'oauth') {
      const token = (await readSecretFromSource({ value, origin }, 'token', this.#context.env)).trim();
      if (isToken(token)) return token;
      throw new ConfigError('the token contains invalid characters', {
        hint: `Configured by ${origin}.`,
      });
    }
    const { oauthToken } = await import('./oauth/oauth-token.js');
    return oauthToken(value.client, origin, this.#context, refusedToken);
  }
}

/** True if the text is valid in a header (a superset of RFC 6750 b64token). */
export const isToken = (text: string): boolean => /^[\x21-\x7e]+$/.test(text);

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
function throwSecretError(message: string, origin: string, cause?: unknown): never {
  throw secretError(message, origin, cause);
}
