import { setTimeout as sleep } from 'node:timers/promises';
import { NoTokenNow } from '../../api/errors.js';
import { Interrupted, NotPermitted, UsageError } from '../../errors.js';
import type { ProcessContext } from '../surroundings.js';
import type { TokenGrant } from './granted.js';
import { OAuthRefused } from './oauth-refused.js';
import type { TokenServer } from './token-server.js';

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
  for (let pause = interval; Date.now() < deadline; ) {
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
