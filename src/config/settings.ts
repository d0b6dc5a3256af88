import type { ApiSettings } from '../api/api-settings.ts';
import type { ManagementApi } from '../api/management-api.ts';
import type { ReportGap } from '../errors.ts';
import type { Host } from '../ssh/host.ts';
import { completeNodeName, isThisMachine, type LocalMachine } from './addresses.ts';
import { chooseTarget } from './choose-target.ts';
import type { ClusterEntry, Config } from './config-file.ts';
import { type Environment, environmentLayer, flagLayer, readVariable, type SettingsFlags } from './flags-and-env.ts';
import type { HealthValues, Layer, PartialSettings, Setting } from './layer.ts';
import { builtIn, firstSetting, type NodeSettings, nodeSettings } from './node-settings.ts';
import type { PasswordInputs, Passwords, Tokens } from './secrets.ts';

export type { LocalMachine } from './addresses.ts';
export type { Environment, SettingsFlags } from './flags-and-env.ts';
export type { Setting } from './layer.ts';
export type { NodeSettings } from './node-settings.ts';

/** All settings that determine a command's target, each with its origin. */
export interface Settings {
  /** The entry of the config file, else the node's name, else its URL. */
  readonly cluster: Setting<string>;
  /** Name of the config entry; undefined if none applies. */
  readonly entry: string | undefined;
  /** In order of preference. A command for a single node targets the first. */
  readonly nodes: readonly [NodeSettings, ...NodeSettings[]];
  /** The nodes of the config entry, even if -n or --url selects one. */
  readonly listedNames: readonly string[];
  /** True if a node was named explicitly, which disables failover. */
  readonly nodeGiven: boolean;
  /** True if nothing selects a node or an address, so the target is the node of this machine. */
  readonly isLocalByDefault: boolean;
  /** The entry's default virtual host. The links ignore it, as the node tools would. */
  readonly vhost?: Setting<string> | undefined;
  /** True if any entry has one, so that advice cannot leave out `-p /`. */
  readonly hasDefaultVhosts?: boolean;
  /** Never use SSH. */
  readonly apiOnly: Setting<boolean>;
  /** Timeout in seconds; undefined means no limit. */
  readonly timeout: Setting<number | undefined>;
  readonly longnames: Setting<boolean>;
  /** The config file's settings for `health`. */
  readonly health: PartialSettings<HealthValues>;
  /** The config file that was read. */
  readonly config: Setting<string | undefined>;
  /** Derives settings for an unconfigured member in the same way as for the others. */
  readonly forMember: (name: string) => NodeSettings;
  /** Lines for stderr. */
  readonly warnings: readonly string[];
  /** Set if the user has named a cluster, and the environment has an address that may lead to another one. */
  readonly detour?: Detour | undefined;
}

export interface Detour {
  /** The variables that give an address. */
  readonly variables: readonly [Setting<string>, ...Setting<string>[]];
  /** The settings without those addresses. */
  readonly direct: Settings;
  readonly entryOrigin: string;
}

export interface SettingsInput {
  readonly flags: SettingsFlags;
  readonly env: Environment;
  readonly config: Config;
  readonly machine: LocalMachine;
  /** The command's default timeout in seconds. */
  readonly commandTimeout?: number | undefined;
}

/**
 * Resolves settings in order of precedence: flags, environment, cluster entry (the node's section first), [defaults],
 * built-in values. Has no side effects.
 * Throws UsageError (flags), DataError (node name), ConfigError (unknown cluster, invalid variable).
 */
export function resolveSettings(input: SettingsInput): Settings {
  const variables = environmentLayer(input.env);
  const settings = resolveWith(input, variables);
  return { ...settings, detour: findDetour(input, variables, settings) };
}

function resolveWith({ flags, env, config, machine, commandTimeout }: SettingsInput, variables: Layer): Settings {
  const outer = [flagLayer(flags), variables];
  const { entry, entryOrigin, node } = chooseTarget(flags, env, config, machine, outer);
  const shared = entry ? [entry.layer, config.defaults] : [config.defaults];
  const general = [...outer, ...shared].map((layer) => layer.general);
  const { broker } = machine;
  const longnames =
    firstSetting(general, 'longnames') ?? (broker?.longnames ? { value: true, origin: broker.file } : builtIn(false));
  const selected = targetName(entry, node, outer, shared);
  const target = selected ?? localNode(machine, longnames.value);

  const settingsOf = (name: Setting<string | undefined>): NodeSettings => {
    const override = name.value === undefined ? undefined : entry?.overrides.get(name.value);
    const isTarget = name.value === target.value;
    const nodeLayers = isTarget ? outer : outer.map((layer) => layerForOtherNodes(layer, machine));
    const own = override ? [...nodeLayers, override] : nodeLayers;
    const fixed = [...(isTarget ? outer : []), ...(override ? [override] : [])].some(hasFixedAddress);
    return nodeSettings(name, { fixed, own, shared, hasEntry: entry !== undefined }, machine, env);
  };
  const others = node === undefined && target.value !== undefined ? (entry?.nodes.slice(1) ?? []) : [];
  const isUnnamedLocal = selected === undefined && target.value === undefined;
  const chosen = {
    ...settingsOf(target),
    ...(isUnnamedLocal && { localGuess: completeNodeName('rabbit', machine, longnames.value) }),
  };
  return {
    cluster: entry
      ? { value: entry.name, origin: entryOrigin ?? entry.origin }
      : { value: target.value ?? chosen.api.url.value, origin: target.origin },
    entry: entry?.name,
    nodes: [chosen, ...others.map((name) => settingsOf({ value: name, origin: target.origin }))],
    listedNames: entry?.nodes ?? [],
    nodeGiven: node !== undefined,
    isLocalByDefault: selected === undefined,
    vhost: machine.actsAsTool ? undefined : entry?.vhost,
    hasDefaultVhosts: [...config.clusters.values()].some(({ vhost }) => vhost !== undefined),
    apiOnly: firstSetting(general, 'apiOnly') ?? builtIn(false),
    timeout:
      firstSetting(general, 'timeout') ??
      (commandTimeout === undefined ? builtIn(undefined) : { value: commandTimeout, origin: 'default of the command' }),
    longnames,
    health: { ...config.defaults.health, ...entry?.layer.health },
    config: { value: config.file, origin: configOrigin(flags, env) },
    forMember: (name) => settingsOf({ value: name, origin: 'named by the cluster' }),
    warnings: config.warnings,
  };
}

/** The node that the tools of this machine take without --node. Without a name, the tool or the node is asked later. */
function localNode(machine: LocalMachine, longnames: boolean): Setting<string | undefined> {
  const { nodeName, file = '' } = machine.broker ?? {};
  if (nodeName === undefined) return builtIn(completeNodeName('rabbit', machine, longnames));
  return { value: nodeName === null ? undefined : completeNodeName(nodeName, machine, longnames), origin: file };
}

/** Returns `value: undefined` for the node that answers at the given address, and undefined for the local node. */
function targetName(
  entry: ClusterEntry | undefined,
  node: Setting<string> | undefined,
  outer: readonly Layer[],
  shared: readonly Layer[],
): Setting<string | undefined> | undefined {
  if (node) return node;
  const address = outer.map((layer) => layer.api.url).find((url) => url !== undefined && !url.value.includes('{host}'));
  if (address) return { value: undefined, origin: address.origin };
  if (entry?.nodes[0] !== undefined) return { value: entry.nodes[0], origin: entry.origin };
  const place = [...outer, ...shared]
    .map((layer) => layer.api.url ?? layer.ssh.host)
    .find((setting) => setting !== undefined);
  return place && { value: undefined, origin: place.origin };
}

/** --url and --ssh address one node. The other members get the same scheme, port and user with their own host. */
function layerForOtherNodes(layer: Layer, machine: LocalMachine): Layer {
  const { host: _, port: __, ...ssh } = layer.ssh;
  const url = layer.api.url;
  if (url === undefined || url.value.includes('{host}')) return { ...layer, ssh };
  const host = new URL(url.value).hostname;
  const { url: _url, ...api } = layer.api;
  // Nodes on one machine, or forwarded ports: the address stays, only the port differs.
  const template = isThisMachine(host, machine) ? url.value : url.value.replace(host, '{host}');
  return { ...layer, ssh, api: { ...api, url: { value: template, origin: url.origin } } };
}

function findDetour(input: SettingsInput, layer: Layer, settings: Settings): Detour | undefined {
  const { flags, env, config } = input;
  const entry = config.clusters.get(settings.entry ?? '');
  if (entry === undefined || (flags.cluster ?? readVariable(env, 'RABBITCTL_CLUSTER')) === undefined) return undefined;
  const { url, ...api } = layer.api;
  const { host, port: _, ...ssh } = layer.ssh;
  const { value: node = '', origin } = settings.nodes[0].name;
  const isOtherNode = origin === 'environment RABBITCTL_NODE' && !entry.nodes.includes(node);
  const [first, ...others] = [
    flags.url === undefined && url,
    flags.ssh === undefined && host,
    isOtherNode && { value: node, origin },
  ].flatMap((setting) => setting || []);
  if (first === undefined) return undefined;
  const directEnv = isOtherNode ? { ...env, RABBITCTL_NODE: undefined } : env;
  const direct = resolveWith({ ...input, env: directEnv }, { ...layer, api, ssh });
  // An entry without nodes and addresses describes no cluster, only how to log in. {host} is no address yet.
  const hasAddress = [flagLayer(flags), entry.layer, config.defaults].some((one) =>
    [one.api.url, one.ssh.host].some((place) => place !== undefined && !/\{(short_)?host\}/.test(place.value)),
  );
  // A port alone means this machine, unless a variable supplies the host.
  const hasLocalPort = entry.layer.api.port !== undefined && first === url && !url.value.includes('{host}');
  // Behind a tunnel, localhost is the machine that RABBITCTL_SSH supplies.
  const [own] = direct.nodes;
  const lacksMachine = host && own.api.tunnel.value && (own.ssh.host.value ?? own.ssh.exec.value) === undefined;
  const hasPlace = (hasAddress || (hasLocalPort && others.length === 0)) && !lacksMachine;
  const isDescribed = entry.nodes.length > 0 || direct.nodeGiven || hasPlace;
  return isDescribed ? { variables: [first, ...others], direct, entryOrigin: entry.origin } : undefined;
}

const hasFixedAddress = ({ api }: Layer): boolean =>
  api.port !== undefined || (api.url !== undefined && !api.url.value.includes('{host}'));

function configOrigin(flags: SettingsFlags, env: Environment): string {
  if (flags.config !== undefined) return 'flag --config';
  return readVariable(env, 'RABBITCTL_CONFIG') ? 'environment RABBITCTL_CONFIG' : 'built in';
}

/** The process facilities that a cluster needs. */
export interface ProcessContext extends PasswordInputs {
  /** Prints a line on stderr. */
  readonly warn: (line: string) => void;
  /** Without these, a member that hangs is skipped only after its share of the timeout. */
  readonly watch?: WatchRules | undefined;
  /** Aborted by Ctrl-C: ends every request and every remote command. */
  readonly signal?: AbortSignal | undefined;
  /** Requests and remote commands, redacted: for --debug. */
  readonly debug?: ((line: string) => void) | undefined;
  /** Shared between clusters, so that the user is asked for a password only once. */
  readonly credentials?: { readonly passwords: Passwords; readonly tokens: Tokens };
  /** True if HTTP goes to an address from the environment, and not to one of the named cluster. */
  readonly isDetoured?: boolean;
  /** In ms. Replaces the usual limit for opening an HTTP connection. */
  readonly connectDeadline?: number;
  /** Every HTTP request waits for this, and so does AMQP, which begins with a request. It throws to refuse. */
  readonly beforeRequest?: (url: string) => Promise<void>;
  /** The same for every program on a node's machine. */
  readonly beforeProgram?: (node: NodeSettings) => Promise<void>;
  /** Replaces the API client in tests. */
  readonly openApi?: ((settings: ApiSettings) => ManagementApi) | undefined;
  /** Replaces SSH and local processes in tests. */
  readonly openHost?: ((settings: NodeSettings) => Host) | undefined;
}

/** What a command does about a member that hangs, waits for a peer, or is cut off. */
export interface WatchRules {
  /** Other members may be asked about a silent one. */
  readonly asksPeers: boolean;
  /** Leaves a member of the minority for one of the majority. */
  readonly seeksMajority: boolean;
  /** Who answers a read that waits for a silent peer: the members that are well, or the node tool. By default it waits. */
  readonly besideSilentPeer?: 'known' | 'node-tool' | undefined;
  readonly reportMinority?: ReportGap | undefined;
  readonly reportSilence?: ReportGap | undefined;
}
