import type { TlsVersion } from '../api/api-settings.ts';
import { DataError } from '../errors.ts';
import { hostOf, isThisMachine, type LocalMachine, shortHost, withPort } from './addresses.ts';
import { type Environment, environmentProxy } from './flags-and-env.ts';
import type {
  ApiValues,
  Layer,
  PartialSettings,
  PasswordSource,
  Setting,
  SshValues,
  TokenSource,
  UsernameSource,
} from './layer.ts';
import type { Settings } from './settings.ts';

/** How one node is reached; each value with its origin. */
export interface NodeSettings {
  /** Undefined if only an address is known; the target is then the node that answers there. */
  readonly name: Setting<string | undefined>;
  /** Set for the default node of this machine's tools, if only they know its name: the name to assume if nothing tells. */
  readonly localGuess?: string;
  readonly api: NodeApiSettings;
  readonly ssh: NodeSshSettings;
}

export type OptionalSetting<T> = Setting<T | undefined>;

export interface NodeApiSettings {
  readonly url: Setting<string>;
  /** True if the address was set for this specific node. No other port is then tried if a different node answers. */
  readonly fixed: boolean;
  readonly username: Setting<UsernameSource>;
  readonly password: Setting<PasswordSource>;
  /** Replaces username and password. */
  readonly token: OptionalSetting<TokenSource>;
  /** False if guest/guest is only the built-in default. */
  readonly credentialsGiven: boolean;
  readonly ca: OptionalSetting<string>;
  readonly cert: OptionalSetting<string>;
  readonly key: OptionalSetting<string>;
  readonly serverName: OptionalSetting<string>;
  readonly tlsMinVersion: OptionalSetting<TlsVersion>;
  /** Proxy URL, including any credentials. */
  readonly proxy: OptionalSetting<string>;
  /** True if the node's Host opens the connections: through SSH, or through a port-forward. */
  readonly tunnel: Setting<boolean>;
  /** Set only if it is true. */
  readonly portForward?: Setting<boolean>;
}

export interface NodeSshSettings {
  /** Undefined means the local machine. */
  readonly host: OptionalSetting<string>;
  readonly port: OptionalSetting<number>;
  readonly user: OptionalSetting<string>;
  readonly jump: OptionalSetting<string>;
  /** Undefined means: use sudo if the machine requires it. */
  readonly sudo: OptionalSetting<boolean>;
  readonly exactOutput: OptionalSetting<boolean>;
  readonly identity: OptionalSetting<readonly string[]>;
  readonly knownHosts: OptionalSetting<readonly string[]>;
  readonly configFile: OptionalSetting<string>;
  readonly acceptNewHostKeys: Setting<boolean>;
  readonly exec: OptionalSetting<readonly string[]>;
  /** Set if the tools of this machine may reach the node through the cookie: before SSH, or after a failed login. */
  readonly localTools?: 'first' | 'last';
}

export interface NodeLayers {
  /** True if the URL or port was set for this specific node. */
  readonly fixed: boolean;
  /** The layers specific to this node: flags, environment and the node's section of the config file. */
  readonly own: readonly Layer[];
  /** The cluster entry and [defaults]. */
  readonly shared: readonly Layer[];
  readonly hasEntry?: boolean;
}

/** Resolves the settings of one node. The first layer that has a value wins. Pure. */
export function nodeSettings(
  name: Setting<string | undefined>,
  { fixed, own, shared, hasEntry }: NodeLayers,
  machine: LocalMachine,
  env: Environment,
): NodeSettings {
  const layers = [...own, ...shared];
  const api = layers.map((layer) => layer.api);
  const ssh = layers.map((layer) => layer.ssh);
  const sshHost = firstSetting(ssh, 'host');
  const host = name.value === undefined ? (sshHost?.value ?? 'localhost') : hostOf(name.value);
  const fillHost = (text: string): string =>
    text.replaceAll('{short_host}', shortHost(host)).replaceAll('{host}', host);

  const url =
    firstSetting(api, 'url') ?? builtIn(sshHost === undefined && isThisMachine(host, machine) ? localUrl : nodeUrl);
  // `port` and `port_forward` change only a URL from a layer of equal or lower precedence, never --url.
  const downToUrl = api.slice(0, api.findIndex((values) => values.url) + 1 || api.length);
  const [port, portForward] = [firstSetting(downToUrl, 'port'), firstSetting(downToUrl, 'portForward')];
  const address = url.value.replaceAll('{host}', host.includes(':') ? `[${host}]` : host);
  if (!URL.canParse(address))
    throw new DataError(`'${host}' is not a host name or an IP address`, {
      hint: 'Name a node without a port, such as rabbit@mq1. Give the address of its API with --url.',
    });
  const resolvedUrl = port === undefined ? address : withPort(address, port.value);
  const tunnel = portForward?.value ? portForward : (firstSetting(api, 'tunnel') ?? builtIn(false));
  const exec = firstSetting(ssh, 'exec');
  const machineOfTools = mapSetting(sshHost, fillHost) ?? defaultSshHost(name, address, exec !== undefined, machine);
  // Behind another SSH host or a jump host, the name may mean a different node than it does here.
  const isNamedFromHere = name.value !== undefined && (sshHost ?? firstSetting(ssh, 'jump')) === undefined;
  const mayUseCookie = machine.broker?.hasTools && isNamedFromHere && machineOfTools.value !== undefined;
  // Under a tool's name rabbitctl does what the tool does, unless the user has set up another way.
  const hasOtherWay = hasEntry || tunnel.value || ssh.some((values) => Object.values(values).some(Boolean));
  return {
    name,
    api: {
      url: { value: resolvedUrl, origin: url.origin },
      fixed,
      ...resolveCredentials(api),
      ca: firstSetting(api, 'ca') ?? unset,
      cert: firstSetting(api, 'cert') ?? unset,
      key: firstSetting(api, 'key') ?? unset,
      serverName: mapSetting(firstSetting(api, 'serverName'), fillHost) ?? unset,
      tlsMinVersion: firstSetting(api, 'tlsMinVersion') ?? unset,
      proxy: tunnel.value
        ? unset
        : (proxySetting(firstSetting(api, 'proxy')) ?? environmentProxy(resolvedUrl, env) ?? unset),
      tunnel,
      ...(portForward?.value && { portForward }),
    },
    ssh: {
      ...resolveSsh(ssh),
      host: machineOfTools,
      ...(mayUseCookie && { localTools: machine.actsAsTool && !hasOtherWay ? 'first' : 'last' }),
      exec: mapSetting(exec, (argv) => argv.map(fillHost)) ?? unset,
    },
  };
}

// guest may log in only from localhost, so the default URL uses it.
const localUrl = 'http://localhost:15672';
const nodeUrl = 'http://{host}:15672';

function resolveSsh(ssh: readonly PartialSettings<SshValues>[]): Omit<NodeSshSettings, 'host' | 'exec'> {
  return {
    port: firstSetting(ssh, 'port') ?? unset,
    user: firstSetting(ssh, 'user') ?? unset,
    jump: firstSetting(ssh, 'jump') ?? unset,
    sudo: firstSetting(ssh, 'sudo') ?? unset,
    exactOutput: firstSetting(ssh, 'exactOutput') ?? unset,
    identity: firstSetting(ssh, 'identity') ?? unset,
    knownHosts: firstSetting(ssh, 'knownHosts') ?? unset,
    configFile: firstSetting(ssh, 'configFile') ?? unset,
    acceptNewHostKeys: firstSetting(ssh, 'acceptNewHostKeys') ?? builtIn(false),
  };
}

type Credentials = Pick<NodeApiSettings, 'username' | 'password' | 'token' | 'credentialsGiven'>;

function resolveCredentials(api: readonly PartialSettings<ApiValues>[]): Credentials {
  // The highest-precedence layer decides the login: a username from a flag beats a token from the file.
  const loginLayer = api.find(({ token, username, password }) => token ?? username ?? password);
  const unused: PasswordSource = { from: 'text', text: '' };
  if (loginLayer?.token) {
    return { token: loginLayer.token, username: builtIn(''), password: builtIn(unused), credentialsGiven: true };
  }
  const username = firstSetting(api, 'username');
  // Ignore a password from a layer that names a different user.
  const isSameUser = (values: PartialSettings<ApiValues>): boolean =>
    values.username === undefined || values.username.value === username?.value;
  const password = api.find((values) => values.password !== undefined && isSameUser(values))?.password;
  const defaultPassword: PasswordSource =
    username === undefined || username.value === 'guest' ? { from: 'text', text: 'guest' } : { from: 'prompt' };
  return {
    username: username ?? builtIn('guest'),
    password: password ?? builtIn(defaultPassword),
    token: unset,
    credentialsGiven: username !== undefined || password !== undefined,
  };
}

/** `unset` bypasses the environment's proxy. */
const proxySetting = (given: Setting<string> | undefined): OptionalSetting<string> | undefined =>
  given?.value === 'none' ? { value: undefined, origin: given.origin } : given;

/**
 * Returns the default SSH host. A container is entered from this machine unless `host` is set, because its host name
 * does not name a machine.
 */
function defaultSshHost(
  name: Setting<string | undefined>,
  url: string,
  inContainer: boolean,
  machine: LocalMachine,
): OptionalSetting<string> {
  if (inContainer) return { value: undefined, origin: 'the container runs here' };
  const host = name.value === undefined ? new URL(url).hostname.replace(/^\[|\]$/g, '') : hostOf(name.value);
  const origin = name.value === undefined ? 'host of the URL' : 'host of the node name';
  return { value: isThisMachine(host, machine) ? undefined : host, origin };
}

export function firstSetting<T, K extends keyof T>(
  layers: readonly PartialSettings<T>[],
  key: K,
): PartialSettings<T>[K] | undefined {
  return layers.find((values) => values[key] !== undefined)?.[key];
}

function mapSetting<A, B>(setting: Setting<A> | undefined, change: (value: A) => B): Setting<B> | undefined {
  return setting && { value: change(setting.value), origin: setting.origin };
}

export const builtIn = <T>(value: T): Setting<T> => ({ value, origin: 'built in' });
const unset: Setting<undefined> = builtIn(undefined);

/**
 * Explains how to name a remote cluster, for a user whose command went to this machine by default. `typedNode` is the
 * value of -n or RABBITCTL_NODE. Returns undefined if the user chose the target.
 */
export function targetHint(
  { entry, config, nodes, isLocalByDefault }: Settings,
  typedNode: string | undefined,
): string | undefined {
  if (entry !== undefined) return undefined;
  const { value: name } = nodes[0].name;
  if (isLocalByDefault) {
    const ways = config.value === undefined ? '-n rabbit@HOST' : '-C CLUSTER, -n rabbit@HOST';
    return `You named no cluster or node, so rabbitctl tried this machine. Use ${ways} or --url URL.`;
  }
  // As in rabbitmqctl, a name without @ is a node on this machine.
  if (typedNode === undefined || typedNode === 'rabbit' || !name?.startsWith(`${typedNode}@`)) return undefined;
  return `${typedNode} is taken as ${name}. Did you mean -n rabbit@${typedNode}, or the virtual host -p ${typedNode}?`;
}
