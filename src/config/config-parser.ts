import { tlsVersions } from '../api/api-settings.ts';
import { nearest } from '../text/nearest.ts';
import { isFullName, passwordIn, splitUrl } from './addresses.ts';
import type { ClusterEntry, Config } from './config-file.ts';
import {
  ConfigSection,
  passwordKeys,
  readPasswordSource,
  readTokenSource,
  readUsernameSource,
  tokenKeys,
  usernameKeys,
} from './config-section.ts';
import { findThresholdProblem, parseThreshold, thresholdNames, thresholdSyntax } from './health-thresholds.ts';
import {
  type ApiValues,
  emptyLayer,
  type HealthValues,
  type Layer,
  maxTimeoutSeconds,
  type PartialSettings,
  type SshValues,
  withOrigins,
} from './layer.ts';
import { lineFinder, parseToml } from './toml.ts';

/**
 * Parses and validates the text of a config file. Throws ConfigError with file and line, plus the column for a syntax
 * error.
 */
export async function parseConfig(text: string, file: string): Promise<{ config: Config; holdsPassword: boolean }> {
  const table = await parseToml(text, file);
  const config = readEntries(file, new ConfigSection({ file, line: lineFinder(text) }, [], table));
  return { config, holdsPassword: holdsPassword(config) };
}

const sharedKeys = ['timeout', 'accept_new_host_keys', 'api_only', 'longnames', 'api', 'ssh', 'health'] as const;

const apiKeys = [
  ...['url', 'port', ...usernameKeys, ...passwordKeys, ...tokenKeys],
  ...['ca', 'cert', 'key', 'server_name', 'tls_min_version', 'proxy', 'tunnel', 'port_forward'],
];
const sshKeys = 'host port user jump sudo exact_output identity known_hosts config_file exec'.split(' ');

/** Throws ConfigError for a key of `api` or `ssh` that stands one level too high. */
function refuseMisplacedKeys(section: ConfigSection): ConfigSection {
  for (const key of section.keys) {
    const homes = [...(apiKeys.includes(key) ? ['api'] : []), ...(sshKeys.includes(key) ? ['ssh'] : [])];
    if (homes.length === 0) continue;
    const hint = `It belongs in ${homes.join(' or ')}: write ${homes[0]}.${key} = …, or put it into ${homes[0]} = { … }.`;
    throw section.error(key, `unknown key '${key}' in ${section.name}`, hint);
  }
  return section;
}

/** Reads and validates the whole file. Throws ConfigError with file and line. */
function readEntries(file: string, top: ConfigSection): Config {
  top.allow('default', 'defaults', 'clusters');
  const clusters = top.child('clusters');
  const entries = (clusters?.keys ?? []).flatMap((name) => readClusterEntry(name, clusters?.child(name)));
  const defaults = top.child('defaults');
  if (defaults) refuseMisplacedKeys(defaults).allow(...sharedKeys);
  const defaultName = top.text('default');
  const names = entries.map((entry) => entry.name);
  if (defaultName !== undefined && !names.includes(defaultName)) {
    const suggestion = nearest(defaultName, names);
    throw top.error(
      'default',
      `there is no cluster '${defaultName}'`,
      suggestion ? `Did you mean ${suggestion}?` : 'Define it as [clusters.NAME].',
    );
  }
  return {
    file,
    ...(defaultName !== undefined && { default: { value: defaultName, origin: top.origin('default', 'default') } }),
    defaults: defaults ? readLayer(defaults, defaults.name) : emptyLayer,
    clusters: new Map(entries.map((entry) => [entry.name, entry])),
    warnings: [],
  };
}

/** True if the file contains a literal password. */
export function holdsPassword({ defaults, clusters }: Config): boolean {
  const entries = [...clusters.values()];
  const layers = [defaults, ...entries.flatMap(({ layer, overrides }) => [layer, ...overrides.values()])];
  return layers.some(({ api }) => api.password?.value.from === 'text');
}

function readClusterEntry(name: string, section: ConfigSection | undefined): ClusterEntry[] {
  if (section === undefined) return [];
  refuseMisplacedKeys(section).allow('nodes', 'vhost', ...sharedKeys, 'node');
  const vhost = section.text('vhost');
  const nodes = section.texts('nodes') ?? [];
  const invalid = nodes.find((node) => !isFullName(node));
  if (invalid !== undefined) throw section.error('nodes', `'${invalid}' is not a full node name, such as rabbit@mq1`);
  const duplicate = nodes.find((node, index) => nodes.indexOf(node) !== index);
  if (duplicate !== undefined) throw section.error('nodes', `${duplicate} is listed twice`);
  const overrides = section.child('node');
  return [
    {
      name,
      origin: section.origin('nodes'),
      nodes,
      ...(vhost !== undefined && { vhost: { value: vhost, origin: section.origin('vhost') } }),
      layer: readLayer(section, section.name),
      overrides: new Map((overrides?.keys ?? []).map((node) => [node, readNodeOverride(node, overrides)])),
    },
  ];
}

function readNodeOverride(node: string, overrides: ConfigSection | undefined): Layer {
  const section = overrides?.child(node);
  if (section === undefined) return emptyLayer;
  refuseMisplacedKeys(section).allow('api', 'ssh');
  if (!isFullName(node)) {
    throw section.error(
      '',
      `'${node}' is not a full node name`,
      'Write it in quotes: [clusters.NAME.node."rabbit@mq3"]',
    );
  }
  return {
    ...emptyLayer,
    api: readApiValues(section.child('api'), section.name),
    ssh: readSshValues(section.child('ssh'), section.name),
  };
}

function readLayer(section: ConfigSection, name: string): Layer {
  const origins: Readonly<Record<string, string>> = { apiOnly: 'api_only', acceptNewHostKeys: 'accept_new_host_keys' };
  const origin = (key: string): string => section.origin(origins[key] ?? key);
  return {
    api: readApiValues(section.child('api'), name),
    ssh: {
      ...readSshValues(section.child('ssh'), name),
      ...withOrigins(origin, { acceptNewHostKeys: section.flag('accept_new_host_keys') }),
    },
    general: withOrigins(origin, {
      timeout: section.seconds('timeout', 1, maxTimeoutSeconds),
      apiOnly: section.flag('api_only'),
      longnames: section.flag('longnames'),
    }),
    health: readHealthValues(section.child('health'), name),
  };
}

function readApiValues(section: ConfigSection | undefined, owner: string): PartialSettings<ApiValues> {
  if (section === undefined) return {};
  section.allow(...apiKeys);
  const text = section.text('url');
  const url = text === undefined ? undefined : splitUrl(text, (why) => section.error('url', `url ${why}`));
  const [username, usernameKey] = readUsernameSource(section);
  const [password, passwordKey] = readPasswordSource(section);
  const [token, tokenKey] = readTokenSource(section);
  if (token !== undefined && (password ?? username ?? url?.username) !== undefined) {
    throw section.error(tokenKey ?? '', `${tokenKey} cannot be combined with a username or password: remove them`);
  }
  const origins: Readonly<Record<string, string>> = {
    username: usernameKey ?? 'username',
    password: passwordKey ?? 'url',
    token: tokenKey ?? '',
    serverName: 'server_name',
    tlsMinVersion: 'tls_min_version',
    portForward: 'port_forward',
  };
  return withOrigins((key) => section.origin(origins[key] ?? key, owner), {
    url: url?.url,
    port: section.integer('port', 1, 65_535),
    username: username ?? url?.username,
    password: password ?? passwordIn(url, username),
    ca: section.path('ca'),
    cert: section.path('cert'),
    key: section.path('key'),
    token,
    serverName: section.text('server_name'),
    tlsMinVersion: section.oneOf('tls_min_version', tlsVersions),
    proxy: readProxy(section),
    tunnel: section.flag('tunnel'),
    portForward: section.flag('port_forward'),
  });
}

function readProxy(section: ConfigSection): string | undefined {
  const text = section.text('proxy');
  if (text !== undefined && text !== 'none' && !/^https?:\/\/./.test(text)) {
    throw section.error('proxy', 'proxy must be a URL such as http://proxy:3128, or none');
  }
  return text;
}

function readSshValues(section: ConfigSection | undefined, owner: string): PartialSettings<SshValues> {
  if (section === undefined) return {};
  section.allow(...sshKeys);
  const origins: Readonly<Record<string, string>> = {
    exactOutput: 'exact_output',
    knownHosts: 'known_hosts',
    configFile: 'config_file',
  };
  return withOrigins((key) => section.origin(origins[key] ?? key, owner), {
    host: readSshArgument(section, 'host'),
    port: section.integer('port', 1, 65_535),
    user: readSshArgument(section, 'user'),
    jump: readSshArgument(section, 'jump'),
    sudo: section.flag('sudo'),
    exactOutput: section.flag('exact_output'),
    identity: section.paths('identity'),
    knownHosts: section.paths('known_hosts'),
    configFile: section.path('config_file'),
    exec: section.argv('exec'),
  });
}

/** Reads a value that becomes an argument of ssh and so must not look like an option. */
function readSshArgument(section: ConfigSection, key: string): string | undefined {
  const value = section.text(key);
  if (value !== undefined && (value.startsWith('-') || /\s/.test(value)))
    throw section.error(key, `${key} cannot be '${value}'`);
  return value;
}

/** `health = { memory = 85, queue_length = [5000, 50000], disk = false, skip = ["clock"] }`, all of it optional. */
function readHealthValues(section: ConfigSection | undefined, owner: string): PartialSettings<HealthValues> {
  if (section === undefined) return {};
  section.allow(...thresholdNames.map(toConfigKey), 'skip', 'vhosts');
  const values = Object.fromEntries(
    thresholdNames.map((name) => {
      const key = toConfigKey(name);
      const numbers = section.numbers(key, (text) => {
        const parsed = parseThreshold(name, text);
        if (parsed === undefined) throw section.error(key, `${key} ${thresholdSyntax(name, text)}`);
        return parsed;
      });
      const problem = numbers && findThresholdProblem(name, numbers);
      if (problem !== undefined) throw section.error(key, problem);
      return [name, numbers];
    }),
  );
  return withOrigins<HealthValues>((key) => section.origin(toConfigKey(key), owner), {
    ...values,
    skip: section.texts('skip'),
    vhosts: section.texts('vhosts'),
  });
}

/** Config keys use underscores instead of dashes. */
const toConfigKey = (name: string): string => name.replaceAll('-', '_');
