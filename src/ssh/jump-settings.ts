import { ConfigError } from '../errors.js';
import type { SshSettings } from './host.js';
import { expandPath, expandTokens, type ResolvedHost, resolveHost } from './ssh-config.js';

/** Hop limit. A longer chain means that a jump host is reached through itself. */
const maxHops = 8;

/** A jump host's settings and its resolved OpenSSH configuration. */
export interface JumpHost {
  readonly settings: SshSettings;
  readonly host: ResolvedHost;
}

/**
 * Returns the jump host directly before `host`, or undefined. `hops` counts the hosts that follow `host` in the chain.
 * Keys from the settings are tried before the jump host's own from ~/.ssh/config.
 * @throws ConfigError for an endless chain, and the errors of `resolveHost`
 */
export async function jumpHostOf(
  settings: SshSettings,
  host: ResolvedHost,
  signal: AbortSignal,
  hops: number,
): Promise<JumpHost | undefined> {
  const jump = jumpSettings(settings, host);
  if (jump === undefined) return undefined;
  const { identity = [], ...others } = jump;
  const resolved = await resolveHost(others, signal);
  // A ProxyJump under `Host *` also matches the jump host itself, which is reached directly.
  if (resolved.hostname === host.hostname && resolved.port === host.port) return undefined;
  if (hops >= maxHops) throw new ConfigError(`${resolved.alias}: too many jump hosts; check for a loop`);
  const identityFiles = [...identity.map((path) => expandPath(path, resolved)), ...resolved.identityFiles];
  return { settings: jump, host: { ...resolved, identityFiles } };
}

/** The last of the jump hosts, reached through those before it, as `ssh -J` does it. */
export function jumpSettings(settings: SshSettings, host: ResolvedHost): SshSettings | undefined {
  const list = expandTokens(host.proxyJump ?? '', host)
    .split(',')
    .map((hop) => hop.trim());
  const last = list.pop();
  if (last === undefined || last === '') return undefined;
  const { user, name, port } = parseHop(last);
  const { port: _port, user: _user, jump: _jump, host: _host, ...shared } = settings;
  return {
    ...shared,
    host: name,
    ...(user === undefined ? {} : { user }),
    ...(port === undefined ? {} : { port }),
    ...(list.length > 0 ? { jump: list.join(',') } : {}),
  };
}

function parseHop(hop: string): { user: string | undefined; name: string; port: number | undefined } {
  const [, user, bracketed, plain, port] =
    /^(?:ssh:\/\/)?(?:(.+)@)?(?:\[(.+)\]|([^:@]+))(?::(\d+))?\/?$/.exec(hop) ?? [];
  const name = bracketed ?? plain;
  if (name === undefined)
    throw new ConfigError(`"${hop}" is not a valid jump host`, { hint: 'Write it as [user@]host[:port].' });
  return { user, name, port: port === undefined ? undefined : Number(port) };
}
