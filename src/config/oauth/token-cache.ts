import { createHash } from 'node:crypto';
import { join } from 'node:path';
import type { OAuthClient } from '../layer.js';
import { cacheFolder, readPrivate, writePrivate } from '../private-file.js';
import type { Surroundings } from '../surroundings.js';
import { isToken } from '../tokens.js';
import type { Granted } from './granted.js';

/** Caches one client's token between invocations, in a file that only its owner can read. */
export class TokenCache {
  readonly #file: string;
  readonly #warn: Surroundings['warn'];

  constructor(client: OAuthClient, { env, warn }: Surroundings) {
    this.#file = join(cacheFolder(env), 'tokens', `${fingerprint(client)}.json`);
    this.#warn = warn;
  }

  /** Returns undefined if no usable token is cached. */
  async read(): Promise<Granted | undefined> {
    try {
      const text = await readPrivate(this.#file);
      if (text === undefined) {
        this.#warn(`${this.#file} is ignored: other users can read or write it`);
        return undefined;
      }
      return granted(JSON.parse(text));
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') this.#warn(`${this.#file} is ignored: ${reason(error)}`);
      return undefined;
    }
  }

  /** A failed write only warns: the next invocation logs in again. */
  async write(kept: Granted): Promise<void> {
    try {
      await writePrivate(this.#file, JSON.stringify(kept));
    } catch (error) {
      this.#warn(`the token could not be cached for the next run: ${reason(error)}`);
    }
  }
}

/** The cache key. It excludes the secret, because a new secret does not make a different client. */
function fingerprint({ flow, issuer, tokenUrl, clientId, scopes, audience }: OAuthClient): string {
  const facts = JSON.stringify([flow, issuer, tokenUrl, clientId, scopes, audience]);
  return createHash('sha256').update(facts).digest('hex').slice(0, 32);
}

function granted(found: unknown): Granted | undefined {
  const { accessToken, expiresAt, refreshToken } = (found ?? {}) as Readonly<Record<string, unknown>>;
  if (typeof accessToken !== 'string' || !isToken(accessToken)) return undefined;
  return {
    accessToken,
    ...(typeof expiresAt === 'number' && { expiresAt }),
    ...(typeof refreshToken === 'string' && { refreshToken }),
  };
}

/** Never uses the parser's message, which quotes the file's content. */
const reason = (error: unknown): string => (error as NodeJS.ErrnoException).code ?? 'it is damaged';
