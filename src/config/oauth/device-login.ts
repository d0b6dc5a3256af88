import { setTimeout as sleep } from 'node:timers/promises';
import { NoTokenNow } from '../../api/errors.js';
import { Interrupted, NotPermitted, UsageError } from '../../errors.js';
import type { Surroundings } from '../surroundings.js';
import type { Granted } from './granted.js';
import { OAuthRefused } from './oauth-refused.js';
import type { TokenServer } from './token-server.js';

/** Asks the user to log in with a browser on any machine, and waits for the login (RFC 8628). */
export async function deviceLogin(server: TokenServer, { warn, askSecret, signal }: Surroundings): Promise<Granted> {
  if (askSecret === undefined) {
    throw new UsageError('a browser login is required, but there is no terminal to show the code on', {
      hint: 'Run any command in a terminal first: the token is cached for later commands. In scripts, use flow = "client_credentials".',
    });
  }
  const { scopes, audience } = server.client;
  const asked = await server.askForDevice({
    ...(scopes.length > 0 && { scope: scopes.join(' ') }),
    ...(audience !== undefined && { audience }),
  });
  const { device_code: deviceCode, user_code: userCode } = asked;
  const address = asked.verification_uri ?? asked.verification_url;
  if (typeof deviceCode !== 'string' || typeof userCode !== 'string' || typeof address !== 'string') {
    throw new NotPermitted('the token server did not return a login URL and code', {
      hint: 'check device_url or issuer',
    });
  }
  warn(`To log in, open ${plain(address)} and enter the code ${plain(userCode)}`);
  return poll(server, deviceCode, seconds(asked.interval, 5), seconds(asked.expires_in, 600), signal);
}

async function poll(
  server: TokenServer,
  deviceCode: string,
  interval: number,
  lifetime: number,
  signal: AbortSignal | undefined,
): Promise<Granted> {
  const end = Date.now() + lifetime * 1000;
  for (let pause = interval; Date.now() < end; ) {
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

const seconds = (given: unknown, usual: number): number => (Number(given) > 0 ? Number(given) : usual);

/** Keeps only printable ASCII, so that the text cannot control the terminal. */
const plain = (text: string): string => text.replace(/[^\x20-\x7e]/g, '');
