import { ConfigError, UsageError } from '../errors.ts';
import { isWindows } from '../system/platform.ts';
import { decodeFirstLine, secretVariableText } from '../text/text-lines.ts';
import type { Environment } from './flags-and-env.ts';
import type { PasswordSource, SecretSource, Setting, TokenSource, UsernameSource } from './layer.ts';
import type { ProcessContext } from './settings.ts';
import { describeErrno, readFileOrPipe, unreadable } from './user-files.ts';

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

  /** Returns the user name, and runs its command only once. Throws ConfigError (the command failed or printed nothing). */
  async username({ value, origin }: Setting<UsernameSource>): Promise<string> {
    if (typeof value === 'string') return value;
    const key = JSON.stringify(value);
    return this.#fetched.getOrInsertComputed(key, () =>
      readSecretFromSource({ value, origin }, 'username', this.#means.env),
    );
  }

  /** Throws ConfigError (no file, empty, the command failed) or UsageError (no terminal to ask on). */
  fetch(source: Setting<PasswordSource>, username: string): Promise<string> {
    const key = JSON.stringify([source.value, username]);
    return this.#fetched.getOrInsertComputed(key, () =>
      source.value.from === 'prompt' ? this.#ask(source, username) : this.#fetch(source, username),
    );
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
    case 'stdin': {
      const line = await inputs.readFirstLine?.().catch((cause: unknown) => {
        throw unreadable({ name: 'stdin' }, cause, configuredBy(origin));
      });
      return line || throwSecretError('no password on stdin', origin);
    }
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
        hint: configuredBy(origin),
      });
    }
    const { oauthToken } = await import('./oauth-token.ts');
    return oauthToken(value.client, origin, this.#context, refusedToken);
  }
}

/** True if the text is valid in a header (a superset of RFC 6750 b64token). */
export const isToken = (text: string): boolean => /^[\x21-\x7e]+$/.test(text);

/** Fetches a secret; `kind` names it in messages. Throws ConfigError (missing file, empty value, failed command). */
export async function readSecretFromSource(
  { value, origin }: Setting<SecretSource>,
  kind: 'username' | 'password' | 'token' | 'client secret',
  env: Environment,
): Promise<string> {
  switch (value.from) {
    case 'environment':
      return readSecretVariable(env, value.variable, origin);
    case 'file':
      return readSecretFile(value.file, kind, origin);
    case 'command': {
      const command = `the ${kind} command ${value.argv[0]}`;
      const output = await commandOutput(value.argv, kind, origin);
      if (output.length === 0) throwSecretError(`${command} printed nothing`, origin);
      return secretIn(output, `the output of ${command}`, origin);
    }
  }
}

function readSecretVariable(env: Environment, variable: string, origin: string): string {
  const name = `the environment variable ${variable}`;
  const text = secretVariableText(env[variable] ?? '');
  if (text === '') throwSecretError(`${name} is ${env[variable] === undefined ? 'not set' : 'empty'}`, origin);
  // The runtime has already replaced invalid bytes.
  if (text.includes('\ufffd')) throwSecretError(`${name} is not valid UTF-8: it may be UTF-16 or Windows-1252`, origin);
  return text;
}

/** Returns the first line of a file; `kind` names the secret in messages. Throws ConfigError. */
export async function readSecretFile(file: string, kind: string, origin: string): Promise<string> {
  const name = `the ${kind} file ${file}`;
  const bytes = await readFileOrPipe(file, { name }).catch((cause: unknown) => {
    throw unreadable({ name }, cause, configuredBy(origin));
  });
  return secretIn(bytes, name, origin);
}

/** The secret is the first line, with its spaces. */
async function secretIn(bytes: Uint8Array, name: string, origin: string): Promise<string> {
  const line = await decodeFirstLine(bytes, { name }).catch((cause: unknown) => {
    throw unreadable({ name }, cause, configuredBy(origin));
  });
  return line || throwSecretError(`${bytes.length === 0 ? name : `the first line of ${name}`} is empty`, origin);
}

async function commandOutput(argv: readonly string[], kind: string, origin: string): Promise<Buffer> {
  const [command = '', ...args] = argv;
  const { spawn } = isWindows ? await import('../system/windows-program.ts') : await import('node:child_process');
  const { localStream } = await import('../ssh/terminal.ts');
  // Runs without a shell. Prompts on stderr (touch a key, enter a passphrase) reach the user.
  const child = spawn(command, args, {});
  const { promise, resolve, reject } = Promise.withResolvers<Buffer>();
  const fail = (problem: string, cause?: unknown): void => {
    reject(secretError(`the ${kind} command ${command} failed: ${problem}`, origin, cause));
    child.stdout?.destroy();
    child.stderr?.destroy();
    child.kill();
  };
  const chunks: Buffer[] = [];
  let size = 0;
  child.stdout?.on('data', (chunk: Buffer) => {
    chunks.push(chunk);
    size += chunk.length;
    if (size > 1 << 20) fail('it printed more than 1 MiB');
  });
  child.on('error', (error) => fail(describeErrno(error), error));
  child.on('close', (code, signal) => {
    if (code === 0) resolve(Buffer.concat(chunks));
    else fail(code === null ? `it was ended by ${signal}` : `exit code ${code}`);
  });
  child.stderr?.pipe(localStream('stderr'));
  child.stdin?.end();
  const timer = setTimeout(fail, 60_000, 'it took longer than 60 s');
  return promise.finally(() => clearTimeout(timer));
}

const configuredBy = (origin: string): string => `Configured by ${origin}.`;

const secretError = (message: string, origin: string, cause?: unknown): ConfigError =>
  new ConfigError(message, { hint: configuredBy(origin), cause });

/** Throws ConfigError with a hint that says where the source is configured. */
function throwSecretError(message: string, origin: string, cause?: unknown): never {
  throw secretError(message, origin, cause);
}
