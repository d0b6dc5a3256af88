import { ConfigError } from '../errors.js';
import type { Setting, TokenSource } from './layer.js';
import { readSecretFromSource } from './outside-secret.js';
import type { ProcessContext } from './surroundings.js';

/** Fetches each bearer token once for all nodes that share its source, and again when a node refuses it. */
export class Tokens {
  readonly #surroundings: ProcessContext;
  readonly #fetched = new Map<string, Promise<string>>();

  constructor(surroundings: ProcessContext) {
    this.#surroundings = surroundings;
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
      const token = (await readSecretFromSource({ value, origin }, 'token', this.#surroundings.env)).trim();
      if (isToken(token)) return token;
      throw new ConfigError('the token contains invalid characters', {
        hint: `Configured by ${origin}.`,
      });
    }
    const { oauthToken } = await import('./oauth/oauth-token.js');
    return oauthToken(value.client, origin, this.#surroundings, refusedToken);
  }
}

/** True if the text is valid in a header (a superset of RFC 6750 b64token). */
export const isToken = (text: string): boolean => /^[\x21-\x7e]+$/.test(text);
