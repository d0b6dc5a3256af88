import { UsageError } from '../errors.js';
import type { PasswordSource, Setting } from './layer.js';
import type { Environment } from './outer-layers.js';
import { readSecretFromSource, throwSecretError } from './outside-secret.js';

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
