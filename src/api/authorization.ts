import type { ApiSettings } from './api-settings.ts';

/** Provides the Authorization header: user and password, or a bearer token, fetched on first use. */
export class Authorization {
  readonly #settings: ApiSettings;
  #current: Promise<string> | undefined;

  constructor(settings: ApiSettings) {
    this.#settings = settings;
  }

  /** Propagates errors from fetching the password or token. */
  header(): Promise<string> {
    return this.#current ?? this.#keep(this.#first());
  }

  /** Tries to renew the refused token. Returns true if the header has changed; always false with a password. */
  async renewed(refused: string): Promise<boolean> {
    const { token } = this.#settings;
    if (token === undefined) return false;
    const cached = this.#current;
    // Another refused request may already have renewed the token.
    const isStale = cached === undefined || (await cached) === refused;
    if (isStale && this.#current === cached) this.#keep(token(extractToken(refused)).then(bearerHeader));
    return (await this.header()) !== refused;
  }

  /** Caches the header. A failed fetch is dropped, so the next request retries. */
  #keep(header: Promise<string>): Promise<string> {
    this.#current = header;
    header.catch(() => {
      if (this.#current === header) this.#current = undefined;
    });
    return header;
  }

  async #first(): Promise<string> {
    const { token, username, password } = this.#settings;
    return token === undefined ? basicAuthHeader(username, await password()) : bearerHeader(await token());
  }
}

/** Builds the header for Basic authentication. */
export const basicAuthHeader = (username: string, password: string): string =>
  `Basic ${Buffer.from(`${username}:${password}`).toString('base64')}`;

const bearerHeader = (token: string): string => `Bearer ${token}`;
const extractToken = (header: string): string => header.replace(/^Bearer /, '');
