import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { NoTokenNow } from '../api/errors.ts';
import { Interrupted, NotPermitted, UsageError } from '../errors.ts';
import type { OAuthClient } from './layer.ts';
import { OAuthRefused, type TokenGrant, TokenServer } from './oauth-server.ts';
import { cacheDirectory, readPrivate, writePrivate } from './private-file.ts';
import { isToken } from './secrets.ts';
import type { ProcessContext } from './settings.ts';

/**
 * Returns the cached token unless it has expired or was refused, else a new one from the token server.
 * Throws NotPermitted (login failed), ConfigError (client secret), UsageError (no terminal for the login).
 */
export async function oauthToken(
  client: OAuthClient,
  origin: string,
  context: ProcessContext,
  refusedToken?: string,
): Promise<string> {
  const cache = new TokenCache(client, context);
  const cached = await cache.read();
  if (cached !== undefined && cached.accessToken !== refusedToken && isFresh(cached)) return cached.accessToken;
  const server = new TokenServer(client, origin, context);
  const granted = (await tryRefresh(server, cached)) ?? (await login(server, context));
  await cache.write(granted);
  return granted.accessToken;
}

function login(server: TokenServer, context: ProcessContext): Promise<TokenGrant> {
  const { flow, scopes, audience } = server.client;
  if (flow === 'device_code') return deviceLogin(server, context);
  return server.grant({
    grant_type: 'client_credentials',
    ...(scopes.length > 0 && { scope: scopes.join(' ') }),
    ...(audience !== undefined && { audience }),
  });
}

/** Returns undefined if there is no refresh token or the server refuses it. */
async function tryRefresh(server: TokenServer, cached: TokenGrant | undefined): Promise<TokenGrant | undefined> {
  const token = cached?.refreshToken;
  if (token === undefined) return undefined;
  try {
    const granted = await server.grant({ grant_type: 'refresh_token', refresh_token: token });
    return { refreshToken: token, ...granted };
  } catch (error) {
    if (error instanceof OAuthRefused) return undefined;
    throw error;
  }
}

/** Leaves a margin, so that the token does not expire in transit. */
const isFresh = ({ expiresAt }: TokenGrant): boolean => expiresAt === undefined || Date.now() + 10_000 < expiresAt;

/** Asks the user to log in with a browser on any machine, and waits for the login (RFC 8628). */
export async function deviceLogin(
  server: TokenServer,
  { warn, askSecret, signal }: ProcessContext,
): Promise<TokenGrant> {
  if (askSecret === undefined) {
    throw new UsageError('a browser login is required, but there is no terminal to show the code on', {
      hint: 'Run any command in a terminal first: the token is cached for later commands. In scripts, use flow = "client_credentials".',
    });
  }
  const { scopes, audience } = server.client;
  const authorization = await server.askForDevice({
    ...(scopes.length > 0 && { scope: scopes.join(' ') }),
    ...(audience !== undefined && { audience }),
  });
  const { device_code: deviceCode, user_code: userCode } = authorization;
  const address = authorization.verification_uri ?? authorization.verification_url;
  if (typeof deviceCode !== 'string' || typeof userCode !== 'string' || typeof address !== 'string') {
    throw new NotPermitted('the token server did not return a login URL and code', {
      hint: 'check device_url or issuer',
    });
  }
  warn(`To log in, open ${printableAscii(address)} and enter the code ${printableAscii(userCode)}`);
  return poll(
    server,
    deviceCode,
    secondsOrDefault(authorization.interval, 5),
    secondsOrDefault(authorization.expires_in, 600),
    signal,
  );
}

async function poll(
  server: TokenServer,
  deviceCode: string,
  interval: number,
  lifetime: number,
  signal: AbortSignal | undefined,
): Promise<TokenGrant> {
  const deadline = Date.now() + lifetime * 1000;
  for (let pause = interval; Date.now() < deadline;) {
    await sleep(pause * 1000, undefined, signal && { signal }).catch((cause: unknown) => {
      throw new Interrupted('interrupted while waiting for the browser login', { cause });
    });
    try {
      return await server.grant({ grant_type: deviceGrant, device_code: deviceCode });
    } catch (error) {
      // Back off, so that a brief server outage does not force the user to start again (RFC 8628, 3.5).
      if (error instanceof NoTokenNow) pause *= 2;
      else if (!(error instanceof OAuthRefused)) throw error;
      else if (error.error === 'slow_down') pause += 5;
      else if (error.error !== 'authorization_pending') throw error;
    }
  }
  throw new NotPermitted('the browser login timed out', {
    hint: `the code was valid for ${Math.round(lifetime / 60)} min`,
  });
}

const deviceGrant = 'urn:ietf:params:oauth:grant-type:device_code';

const secondsOrDefault = (value: unknown, fallback: number): number => (Number(value) > 0 ? Number(value) : fallback);

/** Keeps only printable ASCII, so that the text cannot control the terminal. */
const printableAscii = (text: string): string => text.replace(/[^\x20-\x7e]/g, '');

/** Caches one client's token between invocations, in a file that only its owner can read. */
class TokenCache {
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
      this.#warn(
        `the token could not be cached for the next run: ${describeCacheError(error)}. Set XDG_CACHE_HOME to a writable directory.`,
      );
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
