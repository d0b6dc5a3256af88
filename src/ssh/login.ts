import type { AnyAuthMethod, BaseAgent } from 'ssh2';
import { visibleLines } from '../format/visible.ts';
import { isTooManyTries, loginRefused, OneTryTooMany } from './connect-failures.ts';
import type { SshSettings } from './host.ts';
import { describeIdentity, type Identity, identitiesFor } from './identities.ts';
import type { ResolvedHost } from './ssh-config.ts';

/** The next login attempt. */
type LoginStep =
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

/** Supported login methods in OpenSSH's order, each with the option that disables it. */
const methodOptions = {
  publickey: 'pubkeyauthentication',
  'keyboard-interactive': 'kbdinteractiveauthentication',
  password: 'passwordauthentication',
} as const;

export type LoginMethod = keyof typeof methodOptions;

/** Returns the login methods that ssh_config allows, in its preferred order. `options` is the output of `ssh -G`. */
export function loginMethods(options: ReadonlyMap<string, readonly string[]>): readonly LoginMethod[] {
  const supported = Object.keys(methodOptions) as LoginMethod[];
  const preferred = options.get('preferredauthentications')?.[0]?.split(',') ?? supported;
  const isOff = (method: LoginMethod) => ['no', 'false'].includes(options.get(methodOptions[method])?.[0] ?? '');
  return preferred.flatMap((name) => supported.filter((method) => method === name && !isOff(method)));
}

/** A server's prompts and accompanying text. */
export interface ServerPrompts {
  readonly name: string;
  readonly instructions: string;
  readonly prompts: readonly { readonly prompt: string }[];
}

/**
 * Shows the server's prompts to the user in order. Accompanying text ("open this page to sign in") goes into the same
 * `ask` call as the first prompt, so that prompts of other hosts cannot come between them.
 */
async function answerPrompts(
  { name, instructions, prompts }: ServerPrompts,
  host: ResolvedHost,
  ask: (prompt: string) => Promise<string>,
): Promise<string[]> {
  const introduction = [name, instructions].map(escapeServerText).filter((text) => text.trim() !== '');
  const answers: string[] = [];
  for (const [index, { prompt }] of prompts.entries()) {
    const before = index === 0 ? introduction.map((text) => `${text.trimEnd()}\n`).join('') : '';
    answers.push(await ask(`${before}(${loginName(host)}) ${escapeServerText(prompt)}`));
  }
  return answers;
}

/** Returns `user@host` as in ssh's prompts, so that the user knows which host is asking. */
function loginName({ user, hostKeyAlias, hostname }: ResolvedHost): string {
  return `${user}@${hostKeyAlias ?? hostname}`;
}

/** Escapes control characters: before the login, the server must not write arbitrary text to the terminal. */
function escapeServerText(text: string): string {
  return visibleLines(text.replaceAll('\r\n', '\n'));
}

/** Converts a login step to the form that ssh2's `authHandler` expects. */
export function toAuthMethod(
  step: LoginStep,
  host: ResolvedHost,
  keyOf: (identity: Identity) => BaseAgent,
  ask: SshSettings['askSecret'],
): AnyAuthMethod {
  const { user } = host;
  switch (step.method) {
    case 'none':
      return { type: 'none', username: user };
    case 'password':
      return { type: 'password', username: user, password: step.password };
    case 'publickey':
      return { type: 'agent', username: user, agent: keyOf(step.identity) };
    case 'keyboard-interactive':
      return {
        type: 'keyboard-interactive',
        username: user,
        prompt: (name, instructions, _language, prompts, finish) => {
          const answers = ask ? answerPrompts({ name, instructions, prompts }, host, ask) : Promise.resolve([]);
          answers.then(finish, () => finish([]));
        },
      };
  }
}
