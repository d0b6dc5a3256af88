import { createHash } from 'node:crypto';
import { join } from 'node:path';
import type { OAuthClient } from '../layer.js';
import { cacheDirectory, readPrivate, writePrivate } from '../private-file.js';
import type { ProcessContext } from '../surroundings.js';
import { isToken } from '../tokens.js';
import type { TokenGrant } from './granted.js';

/** Caches one client's token between invocations, in a file that only its owner can read. */
export class TokenCache {
  readonly #file: string;
  readonly #warn: ProcessContext['warn'];

  constructor(client: OAuthClient, { env, warn }: ProcessContext) {
    this.#file = join(cacheDirectory(env), 'tokens', `${fingerprint(client)}.json`);
    this.#warn = warn;
  }

  /** Returns undefined if no usable token is cached. */
  async read(): Promise<TokenGrant | undefined> {
    try {
      const text = await readPrivate(this.#file);
      if (text === undefined) {
        this.#warn(`${this.#file} is ignored: other users can read or write it`);
        return undefined;
      }
      return parseGrant(JSON.parse(text));
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT')
        this.#warn(`${this.#file} is ignored: ${describeCacheError(error)}`);
      return undefined;
    }
  }

  /** A failed write only warns: the next invocation logs in again. */
  async write(grant: TokenGrant): Promise<void> {
    try {
      await writePrivate(this.#file, JSON.stringify(grant));
    } catch (error) {
      this.#warn(`the token could not be cached for the next run: ${describeCacheError(error)}`);
    }
  }
}

/** The cache key. It excludes the secret, because a new secret does not make a different client. */
function fingerprint({ flow, issuer, tokenUrl, clientId, scopes, audience }: OAuthClient): string {
  const facts = JSON.stringify([flow, issuer, tokenUrl, clientId, scopes, audience]);
  return createHash('sha256').update(facts).digest('hex').slice(0, 32);
}

function parseGrant(json: unknown): TokenGrant | undefined {
  const { accessToken, expiresAt, refreshToken } = (json ?? {}) as Readonly<Record<string, unknown>>;
  if (typeof accessToken !== 'string' || !isToken(accessToken)) return undefined;
  return {
    accessToken,
    ...(typeof expiresAt === 'number' && { expiresAt }),
    ...(typeof refreshToken === 'string' && { refreshToken }),
  };
}

/** Never uses the parser's message, which quotes the file's content. */
const describeCacheError = (error: unknown): string => (error as NodeJS.ErrnoException).code ?? 'it is damaged';
