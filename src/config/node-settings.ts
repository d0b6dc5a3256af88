import type { TlsVersion } from '../api/api-settings.js';
import { environmentProxy } from './environment-proxy.js';
import type { ApiValues, Known, Layer, PasswordSource, Setting, SshValues, TokenSource } from './layer.js';
import { hostOf, isThisMachine, type Machine, shortHost } from './node-name.js';
import type { Environment } from './outer-layers.js';
import { withPort } from './url.js';

/** How one node is reached; each value with its origin. */
export interface NodeSettings {
  /** Undefined if only an address is known; the target is then the node that answers there. */
  readonly name: Setting<string | undefined>;
  readonly api: ApiChoice;
  readonly ssh: SshChoice;
}

export type Chosen<T> = Setting<T | undefined>;

export interface ApiChoice {
  readonly url: Setting<string>;
  /** True if the address was set for this specific node. No other port is then tried if a different node answers. */
  readonly fixed: boolean;
  readonly username: Setting<string>;
  readonly password: Setting<PasswordSource>;
  /** Replaces username and password. */
  readonly token: Chosen<TokenSource>;
  /** False if guest/guest is only the built-in default. */
  readonly credentialsGiven: boolean;
  readonly ca: Chosen<string>;
  readonly cert: Chosen<string>;
  readonly key: Chosen<string>;
  readonly serverName: Chosen<string>;
  readonly tlsMinVersion: Chosen<TlsVersion>;
  /** Proxy URL, including any credentials. */
  readonly proxy: Chosen<string>;
  readonly tunnel: Setting<boolean>;
}

export interface SshChoice {
  /** Undefined means the local machine. */
  readonly host: Chosen<string>;
  readonly port: Chosen<number>;
  readonly user: Chosen<string>;
  readonly jump: Chosen<string>;
  /** Undefined means: use sudo if the machine requires it. */
  readonly sudo: Chosen<boolean>;
  readonly identity: Chosen<readonly string[]>;
  readonly knownHosts: Chosen<readonly string[]>;
  readonly configFile: Chosen<string>;
  readonly acceptNewHostKeys: Setting<boolean>;
  readonly exec: Chosen<readonly string[]>;
}

export interface NodeLayers {
  /** True if the URL or port was set for this specific node. */
  readonly fixed: boolean;
  /** The layers specific to this node: flags, environment and the node's section of the config file. */
  readonly own: readonly Layer[];
  /** The cluster entry and [defaults]. */
  readonly shared: readonly Layer[];
}

/** Resolves the settings of one node. The first layer that has a value wins. Pure. */
export function nodeSettings(
  name: Setting<string | undefined>,
  { fixed, own, shared }: NodeLayers,
  machine: Machine,
  env: Environment,
): NodeSettings {
  const layers = [...own, ...shared];
  const api = layers.map((layer) => layer.api);
  const ssh = layers.map((layer) => layer.ssh);
  const sshHost = first(ssh, 'host');
  const host = name.value === undefined ? (sshHost?.value ?? 'localhost') : hostOf(name.value);
  const fill = (text: string): string => text.replaceAll('{short_host}', shortHost(host)).replaceAll('{host}', host);

  const url = first(api, 'url') ?? builtIn(sshHost === undefined && isThisMachine(host, machine) ? localUrl : nodeUrl);
  // `port` overrides only a URL from a layer of equal or lower precedence, never --url.
  const port = first(api.slice(0, api.findIndex((values) => values.url) + 1 || api.length), 'port');
  const address = url.value.replaceAll('{host}', host.includes(':') ? `[${host}]` : host);
  const ownUrl = port === undefined ? address : withPort(address, port.value);
  const tunnel = first(api, 'tunnel') ?? builtIn(false);
  const exec = first(ssh, 'exec');
  return {
    name,
    api: {
      url: { value: ownUrl, origin: url.origin },
      fixed,
      ...credentials(api),
      ca: first(api, 'ca') ?? none,
      cert: first(api, 'cert') ?? none,
      key: first(api, 'key') ?? none,
      serverName: mapped(first(api, 'serverName'), fill) ?? none,
      tlsMinVersion: first(api, 'tlsMinVersion') ?? none,
      proxy: tunnel.value ? none : (proxySetting(first(api, 'proxy')) ?? environmentProxy(ownUrl, env) ?? none),
      tunnel,
    },
    ssh: {
      ...sshChoice(ssh),
      host: mapped(sshHost, fill) ?? machineOf(name, address, exec !== undefined, machine),
      exec: mapped(exec, (argv) => argv.map(fill)) ?? none,
    },
  };
}

// guest may log in only from localhost, so the default URL uses it.
const localUrl = 'http://localhost:15672';
const nodeUrl = 'http://{host}:15672';

function sshChoice(ssh: readonly Known<SshValues>[]): Omit<SshChoice, 'host' | 'exec'> {
  return {
    port: first(ssh, 'port') ?? none,
    user: first(ssh, 'user') ?? none,
    jump: first(ssh, 'jump') ?? none,
    sudo: first(ssh, 'sudo') ?? none,
    identity: first(ssh, 'identity') ?? none,
    knownHosts: first(ssh, 'knownHosts') ?? none,
    configFile: first(ssh, 'configFile') ?? none,
    acceptNewHostKeys: first(ssh, 'acceptNewHostKeys') ?? builtIn(false),
  };
}

type Credentials = Pick<ApiChoice, 'username' | 'password' | 'token' | 'credentialsGiven'>;

function credentials(api: readonly Known<ApiValues>[]): Credentials {
  // The highest-precedence layer decides the login: a username from a flag beats a token from the file.
  const strongest = api.find(({ token, username, password }) => token ?? username ?? password);
  const unused: PasswordSource = { from: 'text', text: '' };
  if (strongest?.token) {
    return { token: strongest.token, username: builtIn(''), password: builtIn(unused), credentialsGiven: true };
  }
  const username = first(api, 'username');
  // Ignore a password from a layer that names a different user.
  const isTheirs = (values: Known<ApiValues>): boolean =>
    values.username === undefined || values.username.value === username?.value;
  const password = api.find((values) => values.password !== undefined && isTheirs(values))?.password;
  const unasked: PasswordSource =
    username === undefined || username.value === 'guest' ? { from: 'text', text: 'guest' } : { from: 'prompt' };
  return {
    username: username ?? builtIn('guest'),
    password: password ?? builtIn(unasked),
    token: none,
    credentialsGiven: username !== undefined || password !== undefined,
  };
}

/** `none` bypasses the environment's proxy. */
const proxySetting = (given: Setting<string> | undefined): Chosen<string> | undefined =>
  given?.value === 'none' ? { value: undefined, origin: given.origin } : given;

/**
 * Returns the default SSH host. A container is entered from this machine unless `host` is set, because its host name
 * does not name a machine.
 */
function machineOf(
  name: Setting<string | undefined>,
  url: string,
  contained: boolean,
  machine: Machine,
): Chosen<string> {
  if (contained) return { value: undefined, origin: 'the container runs here' };
  const host = name.value === undefined ? new URL(url).hostname.replace(/^\[|\]$/g, '') : hostOf(name.value);
  const origin = name.value === undefined ? 'host of the URL' : 'host of the node name';
  return { value: isThisMachine(host, machine) ? undefined : host, origin };
}

export function first<T, K extends keyof T>(layers: readonly Known<T>[], key: K): Known<T>[K] | undefined {
  return layers.find((values) => values[key] !== undefined)?.[key];
}

function mapped<A, B>(setting: Setting<A> | undefined, change: (value: A) => B): Setting<B> | undefined {
  return setting && { value: change(setting.value), origin: setting.origin };
}

export const builtIn = <T>(value: T): Setting<T> => ({ value, origin: 'built in' });
const none: Setting<undefined> = builtIn(undefined);
