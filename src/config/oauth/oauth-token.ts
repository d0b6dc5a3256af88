import type { OAuthClient } from '../layer.js';
import type { ProcessContext } from '../surroundings.js';
import { deviceLogin } from './device-login.js';
import type { TokenGrant } from './granted.js';
import { OAuthRefused } from './oauth-refused.js';
import { TokenCache } from './token-cache.js';
import { TokenServer } from './token-server.js';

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
