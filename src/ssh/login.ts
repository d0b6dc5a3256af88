import { isTooManyTries, loginRefused, OneTryTooMany } from './connect-failures.js';
import { describeIdentity, type Identity, identitiesFor } from './identities.js';
import { loginName } from './keyboard-interactive.js';
import { type LoginMethod, loginMethods } from './login-methods.js';
import type { ResolvedHost } from './ssh-config.js';
import type { SshSettings } from './ssh-settings.js';

/** The next login attempt. */
export type LoginStep =
  | { readonly method: 'none' }
  | { readonly method: 'publickey'; readonly identity: Identity }
  | { readonly method: 'keyboard-interactive' }
  | { readonly method: 'password'; readonly password: string };

/** Runs work that may wait for user input, including a prompt for another host. */
export type InteractiveRunner = <T>(work: () => Promise<T>) => Promise<T>;

/** Tries the login methods that ssh_config allows, in its order, and records the attempts for the error message. */
export class Login {
  readonly #host: ResolvedHost;
  readonly #ask: SshSettings['askSecret'];
  readonly #attended: InteractiveRunner;
  readonly #methods: readonly LoginMethod[];
  readonly #tried: string[] = [];
  readonly #skipped: string[] = [];
  readonly #locked: string[] = [];
  #identities: Promise<Identity[]> | undefined;
  #next = 0;
  #signed = false;
  #hasSigned = false;
  #prompts = 0;
  #accepted: readonly string[] = [];

  constructor(host: ResolvedHost, ask: SshSettings['askSecret'], attended: InteractiveRunner) {
    this.#host = host;
    this.#attended = attended;
    this.#ask = ask;
    this.#methods = loginMethods(host.options);
  }

  /**
   * Returns the next attempt. `accepted` lists the methods that the server still accepts; null if not yet known. Throws
   * NotPermitted or ConfigError if none is left.
   */
  async step(accepted: readonly string[] | null): Promise<LoginStep> {
    // 'none' makes the server list its methods. ssh2 discards the list in the reply to a signature, so ask again.
    if (accepted === null || this.#signed) {
      this.#signed = false;
      return { method: 'none' };
    }
    if (this.#accepted.includes('publickey') && !accepted.includes('publickey')) {
      this.#tried.push(`${this.#tried.pop()} (accepted, but the server requires another factor)`);
    }
    this.#accepted = accepted;
    for (const method of this.#methods.filter((name) => accepted.includes(name))) {
      const step = method === 'publickey' ? await this.#nextKey() : await this.#prompt(method);
      if (step) return step;
    }
    return this.#refuse();
  }

  /** Records a signature. If the login continues after it, the server refused the key or requires a second step. */
  signed(): void {
    this.#signed = true;
    this.#hasSigned = true;
  }

  /** Returns the error to report for a failed login. */
  explainFailure(error: Error): Error {
    return this.#hasSigned && isTooManyTries(error) ? new OneTryTooMany(this.#host, error) : error;
  }

  /** Records a key file whose passphrase cannot be prompted for. */
  lock(path: string): void {
    this.#locked.push(path);
  }

  /** Records a key that could not be used. */
  skip(name: string, reason: string): void {
    this.#skipped.push(`${name}: ${reason}`);
  }

  async #nextKey(): Promise<LoginStep | undefined> {
    // The agent may be prompting the user for another host.
    this.#identities ??= this.#attended(() => identitiesFor(this.#host, this.#passOver));
    const identity = (await this.#identities)[this.#next++];
    if (identity === undefined) return undefined;
    this.#tried.push(`publickey ${describeIdentity(identity)}`);
    return { method: 'publickey', identity };
  }

  /** Prompts for a password or one-time code: only on a terminal and, like ssh, at most three times. */
  async #prompt(method: 'keyboard-interactive' | 'password'): Promise<LoginStep | undefined> {
    if (this.#ask === undefined || this.#prompts >= 3) return undefined;
    this.#prompts += 1;
    this.#tried.push(method);
    if (method === 'keyboard-interactive') return { method };
    return { method, password: await this.#ask(`${loginName(this.#host)}'s password: `) };
  }

  #refuse(): never {
    throw loginRefused(this.#host, {
      tried: this.#tried,
      usesKeys: this.#methods.includes('publickey'),
      accepted: this.#accepted,
      locked: this.#locked,
      skipped: this.#skipped,
    });
  }

  /** Does not report a missing default key file. */
  readonly #passOver = (path: string, reason: string): void => {
    if (reason !== 'no such file' || !/\/\.ssh\/id_[a-z0-9_]+$/.test(path)) this.skip(path, reason);
  };
}
