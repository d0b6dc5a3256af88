import { type TlsVersion, tlsVersions } from '../api/api-settings.ts';
import { ConfigError, UsageError } from '../errors.ts';
import { parseDuration } from '../text/quantities.ts';
import { variableText } from '../text/text-lines.ts';
import { isLoopback, parseSshTarget, passwordIn, splitUrl, suggestUrl } from './addresses.ts';
import {
  type Layer,
  maxTimeoutSeconds,
  type PasswordSource,
  type Setting,
  type TokenSource,
  withOrigins,
} from './layer.ts';

/** The global flags that provide settings, as given on the command line. */
export interface SettingsFlags {
  readonly node?: string | undefined;
  /** The names from --nodes. They select the cluster if nothing else does. */
  readonly nodes?: readonly string[] | undefined;
  readonly cluster?: string | undefined;
  readonly config?: string | undefined;
  readonly url?: string | undefined;
  readonly username?: string | undefined;
  readonly 'password-file'?: string | undefined;
  readonly 'password-stdin'?: boolean | undefined;
  readonly 'token-file'?: string | undefined;
  /** `[user@]host[:port]`. */
  readonly ssh?: string | undefined;
  readonly tunnel?: boolean | undefined;
  readonly ca?: string | undefined;
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
  readonly 'server-name'?: string | undefined;
  readonly 'accept-new-host-keys'?: boolean | undefined;
  readonly 'api-only'?: boolean | undefined;
  /** Seconds. */
  readonly timeout?: number | undefined;
  readonly longnames?: boolean | undefined;
}

export type Environment = Readonly<Record<string, string | undefined>>;

/** Returns a variable without the line end that a Kubernetes secret or an env file leaves. Empty counts as not set. */
export const readVariable = (env: Environment, name: string): string | undefined =>
  variableText(env[name] ?? '') || undefined;

/** The variable that keeps commands from using this cluster, although it is the file's default. */
export function overridingVariable(env: Environment, cluster: string): string | undefined {
  const named = readVariable(env, 'RABBITCTL_CLUSTER');
  if (named !== undefined) return named === cluster ? undefined : 'RABBITCTL_CLUSTER';
  return ['RABBITCTL_URL', 'RABBITCTL_NODE', 'RABBITMQ_NODENAME'].find((name) => readVariable(env, name));
}

/** Reads settings from the command line. Throws UsageError for invalid values. */
export function flagLayer(flags: SettingsFlags): Layer {
  if (flags['password-stdin'] && flags['password-file'] !== undefined) {
    throw new UsageError('--password-file and --password-stdin cannot be combined');
  }
  const typed = flags.url;
  const url =
    typed === undefined
      ? undefined
      : splitUrl(typed, (why) => new UsageError(`--url: ${why}`, suggestUrl(typed, 'url')));
  const tokenFile = flags['token-file'];
  const file = flags['password-file'];
  const password: PasswordSource | undefined = flags['password-stdin']
    ? { from: 'stdin' }
    : file !== undefined
      ? { from: 'file', file }
      : passwordIn(url, flags.username);
  if (tokenFile !== undefined && (flags.username ?? url?.username ?? password) !== undefined) {
    throw new UsageError('--token-file cannot be combined with a username or password');
  }
  const ssh = flags.ssh === undefined ? undefined : parseSshTarget(flags.ssh, errorFactory(UsageError, '--ssh'));
  const names: Readonly<Record<string, string>> = {
    password: flags['password-stdin'] ? 'password-stdin' : file === undefined ? 'url' : 'password-file',
    username: flags.username === undefined ? 'url' : 'username',
    token: 'token-file',
    serverName: 'server-name',
    acceptNewHostKeys: 'accept-new-host-keys',
    apiOnly: 'api-only',
  };
  const origin = (key: string): string => `flag --${names[key] ?? key}`;
  const { ca, cert, key, tunnel, timeout, longnames } = flags;
  if (timeout !== undefined && timeout < 0) throw new UsageError('--timeout must be a number of seconds, 0 or more');
  if (timeout !== undefined && timeout > maxTimeoutSeconds)
    throw new UsageError(timeoutTooLongMessage('--timeout', timeout));
  return {
    api: withOrigins(origin, {
      url: url?.url,
      username: flags.username ?? url?.username,
      password,
      token: tokenFile === undefined ? undefined : { from: 'file', file: tokenFile },
      ca,
      cert,
      key,
      serverName: flags['server-name'],
      tunnel,
    }),
    ssh: {
      ...withOrigins(() => 'flag --ssh', ssh ?? {}),
      ...withOrigins(origin, { acceptNewHostKeys: flags['accept-new-host-keys'] }),
    },
    general: withOrigins(origin, { timeout, apiOnly: flags['api-only'], longnames }),
  };
}

/** Reads settings from RABBITCTL_* and RabbitMQ's own variables. Throws ConfigError for invalid values. */
export function environmentLayer(env: Environment): Layer {
  const text = (name: string): string | undefined => readVariable(env, name);
  const rawUrl = text('RABBITCTL_URL');
  const rawSsh = text('RABBITCTL_SSH');
  const url = rawUrl === undefined ? undefined : splitUrl(rawUrl, errorFactory(ConfigError, 'RABBITCTL_URL'));
  const ssh = rawSsh === undefined ? undefined : parseSshTarget(rawSsh, errorFactory(ConfigError, 'RABBITCTL_SSH'));
  const file = text('RABBITCTL_PASSWORD_FILE');
  const username = text('RABBITCTL_USERNAME');
  const [password, passwordName] = ((): [PasswordSource | undefined, string] => {
    if (text('RABBITCTL_PASSWORD')) return [{ from: 'environment', variable: 'RABBITCTL_PASSWORD' }, 'PASSWORD'];
    if (file !== undefined) return [{ from: 'file', file }, 'PASSWORD_FILE'];
    return [passwordIn(url, username), 'URL'];
  })();
  const [token, tokenName] = readTokenSource(text);
  const originOf = (name: string) => () => `environment RABBITCTL_${name}`;
  const longnames = readBoolean(env, 'RABBITMQ_USE_LONGNAME');
  return {
    api: {
      ...withOrigins(originOf('URL'), { url: url?.url }),
      ...withOrigins(originOf(username === undefined ? 'URL' : 'USERNAME'), { username: username ?? url?.username }),
      ...withOrigins(originOf(passwordName), { password }),
      ...withOrigins(originOf(tokenName), { token }),
      ...withOrigins(originOf('TLS_MIN_VERSION'), {
        tlsMinVersion: parseTlsVersion(text('RABBITCTL_TLS_MIN_VERSION')),
      }),
      ...withOrigins(originOf('CA'), { ca: text('RABBITCTL_CA') }),
      ...withOrigins(originOf('CERT'), { cert: text('RABBITCTL_CERT') }),
      ...withOrigins(originOf('KEY'), { key: text('RABBITCTL_KEY') }),
      ...withOrigins(originOf('SERVER_NAME'), { serverName: text('RABBITCTL_SERVER_NAME') }),
      ...withOrigins(originOf('TUNNEL'), { tunnel: readBoolean(env, 'RABBITCTL_TUNNEL') }),
    },
    ssh: {
      ...withOrigins(originOf('SSH'), ssh ?? {}),
      ...withOrigins(originOf('ACCEPT_NEW_HOST_KEYS'), {
        acceptNewHostKeys: readBoolean(env, 'RABBITCTL_ACCEPT_NEW_HOST_KEYS'),
      }),
    },
    general: {
      ...withOrigins(originOf('TIMEOUT'), { timeout: readSeconds(env, 'RABBITCTL_TIMEOUT') }),
      ...withOrigins(originOf('API_ONLY'), { apiOnly: readBoolean(env, 'RABBITCTL_API_ONLY') }),
      ...withOrigins(() => 'environment RABBITMQ_USE_LONGNAME', { longnames }),
    },
  };
}

function readTokenSource(text: (name: string) => string | undefined): [TokenSource | undefined, string] {
  if (text('RABBITCTL_TOKEN')) return [{ from: 'environment', variable: 'RABBITCTL_TOKEN' }, 'TOKEN'];
  const file = text('RABBITCTL_TOKEN_FILE');
  return [file === undefined ? undefined : { from: 'file', file }, 'TOKEN_FILE'];
}

function parseTlsVersion(text: string | undefined): TlsVersion | undefined {
  const version = tlsVersions.find((known) => known === text);
  if (text !== undefined && version === undefined) {
    throw new ConfigError(`RABBITCTL_TLS_MIN_VERSION must be ${tlsVersions.join(' or ')}, not '${text}'`);
  }
  return version;
}

function readBoolean(env: Environment, name: string): boolean | undefined {
  const text = readVariable(env, name)?.toLowerCase();
  if (text === undefined) return undefined;
  if (['1', 'true', 'yes', 'on'].includes(text)) return true;
  if (['0', 'false', 'no', 'off'].includes(text)) return false;
  throw new ConfigError(`${name} must be true or false, not '${env[name]}'`);
}

function readSeconds(env: Environment, name: string): number | undefined {
  const text = readVariable(env, name);
  if (text === undefined) return undefined;
  const seconds = parseDuration(text, 'second') ?? 0;
  // 0 would mean no timeout over HTTP, but an immediate timeout for the node tool.
  if (seconds < 1 || !Number.isInteger(seconds))
    throw new ConfigError(`${name} must be a number of seconds, 1 or more, not '${text}'`);
  if (seconds > maxTimeoutSeconds) throw new ConfigError(timeoutTooLongMessage(name, seconds));
  return seconds;
}

const timeoutTooLongMessage = (name: string, seconds: number): string =>
  `${name} must be at most ${maxTimeoutSeconds} seconds, not ${seconds}`;

const errorFactory = (Kind: typeof UsageError | typeof ConfigError, name: string) => (why: string) =>
  new Kind(`${name}: ${why}`);

/**
 * Returns the environment's proxy for a URL, like curl and Go: HTTPS_PROXY or HTTP_PROXY, else ALL_PROXY (also in lower
 * case), unless NO_PROXY matches the host. Loopback hosts never use a proxy.
 */
export function environmentProxy(url: string, env: Environment): Setting<string> | undefined {
  const { protocol, hostname, port } = new URL(url);
  const host = hostname.replace(/^\[(.*)\]$/, '$1').toLowerCase();
  if (isLoopback(host)) return undefined;
  const variables = protocol === 'https:' ? ['https_proxy', 'all_proxy'] : ['http_proxy', 'all_proxy'];
  const name = variables
    .flatMap((lowerCase) => [lowerCase, lowerCase.toUpperCase()])
    .find((candidate) => readVariable(env, candidate));
  if (name === undefined) return undefined;
  const usedPort = port || (protocol === 'https:' ? '443' : '80');
  if (matchesNoProxy(host, usedPort, env.no_proxy || env.NO_PROXY || '')) return undefined;
  const value = readVariable(env, name) ?? '';
  return { value: value.includes('://') ? value : `http://${value}`, origin: `environment ${name}` };
}

function matchesNoProxy(host: string, port: string, list: string): boolean {
  return list
    .toLowerCase()
    .split(/[\s,]+/)
    .filter((entry) => entry !== '')
    .some((entry) => entry === '*' || matchesEntry(entry, host, port));
}

/**
 * Matches a NO_PROXY entry. `example.com` and `.example.com` include subdomains, `mq1:15671` matches one port, and IP
 * addresses and networks match only themselves.
 */
function matchesEntry(entry: string, host: string, port: string): boolean {
  const network = /^([\da-f.:]+)\/(\d+)$/.exec(entry);
  if (network) return inNetwork(host, network[1] ?? '', Number(network[2]));
  const [, bracketed, plain, entryPort] = /^(?:\[(.*)\]|([^:]*|[\da-f:]+))(?::(\d+))?$/.exec(entry) ?? [];
  if (entryPort !== undefined && entryPort !== port) return false;
  const name = (bracketed ?? plain ?? entry).replace(/^\*?\./, '');
  return host === name || (net().isIP(host) === 0 && host.endsWith(`.${name}`));
}

function inNetwork(host: string, address: string, bits: number): boolean {
  const { BlockList, isIP } = net();
  const family = (text: string) => (isIP(text) === 6 ? 'ipv6' : 'ipv4');
  if (isIP(host) === 0 || isIP(address) === 0 || bits > (isIP(address) === 6 ? 128 : 32)) return false;
  const list = new BlockList();
  list.addSubnet(address, bits, family(address));
  return list.check(host, family(host));
}

/** Loaded lazily: only users with a proxy need it. */
const net = (): typeof import('node:net') => process.getBuiltinModule('node:net');
