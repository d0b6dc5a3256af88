import { ConfigError, DataError } from '../errors.ts';
import { connectHelp } from '../text/advice.ts';
import { nearest, sortBySimilarity } from '../text/nearest.ts';
import {
  completeNodeName,
  hostOf,
  isThisMachine,
  type LocalMachine,
  matchingNode,
  refuseAddressAsNode,
} from './addresses.ts';
import { type ClusterEntry, type Config, defaultConfigFile } from './config-file.ts';
import { type Environment, readVariable, type SettingsFlags } from './flags-and-env.ts';
import type { Layer, Setting } from './layer.ts';

/** The cluster entry and the node that a command line targets. */
export interface TargetChoice {
  readonly entry?: ClusterEntry;
  readonly entryOrigin?: string;
  /** Full node name; absent if none was given. */
  readonly node?: Setting<string>;
}

/**
 * Chooses the cluster entry: the one named by `-C` or RABBITCTL_CLUSTER, else the one that lists the given node or one
 * of --nodes, else the file's `default`. An address (--url without -C) or a local node given on its own gets no entry,
 * so that it is not sent the entry's password.
 * Throws ConfigError for an unknown cluster, DataError for a node name that is invalid or is in two clusters.
 */
export function chooseTarget(
  flags: SettingsFlags,
  env: Environment,
  config: Config,
  machine: LocalMachine,
  outer: readonly Layer[],
): TargetChoice {
  const longnames =
    outer.map((layer) => layer.general.longnames).find((setting) => setting !== undefined)?.value ??
    machine.broker?.longnames ??
    false;
  // --url overrides the environment's cluster, whose password must not go to that address.
  const named = flags.url !== undefined && flags.cluster === undefined ? undefined : namedCluster(flags, env, config);
  const hasUrl = outer.some((layer) => layer.api.url !== undefined);
  const requestedNode = givenNode(flags, env, named !== undefined || hasUrl);
  if (requestedNode !== undefined) refuseAddressAsNode(requestedNode.value, requestedNode.origin);
  const complete = (name: string): string => completeNodeName(name, machine, longnames);

  if (named) {
    if (requestedNode === undefined) return named;
    return { ...named, node: { ...requestedNode, value: resolveMember(named.entry, requestedNode.value, complete) } };
  }
  const fallback = defaultCluster(config, env);
  if (requestedNode === undefined)
    return (!hasUrl && (findEntryForNodes(flags.nodes, config, fallback?.entry) ?? fallback)) || {};
  const match = hasUrl ? undefined : findEntryForNode(requestedNode.value, config, fallback?.entry);
  if (match) return { ...match, node: { ...requestedNode, value: match.node } };
  const node = { ...requestedNode, value: complete(requestedNode.value) };
  const local = isThisMachine(hostOf(node.value), machine);
  return hasUrl || local || fallback === undefined ? { node } : { ...fallback, node };
}

function namedCluster(flags: SettingsFlags, env: Environment, config: Config) {
  if (flags.cluster !== undefined) return requireEntry(flags.cluster, 'flag --cluster', config, env);
  const name = readVariable(env, 'RABBITCTL_CLUSTER');
  return name ? requireEntry(name, 'environment RABBITCTL_CLUSTER', config, env) : undefined;
}

function defaultCluster(config: Config, env: Environment) {
  return config.default && requireEntry(config.default.value, config.default.origin, config, env);
}

/**
 * Finds the entry that lists the node, by full name or else by partial name. If several match, the default cluster
 * wins.
 * Throws DataError if none of them is the default, because a guess could affect the wrong cluster.
 */
function findEntryForNode(name: string, config: Config, fallback: ClusterEntry | undefined) {
  const exact = [...config.clusters.values()].filter((entry) => entry.nodes.includes(name));
  const matches = (exact.length > 0 ? exact : [...config.clusters.values()]).flatMap((entry) => {
    // Like rabbitmqctl: a bare `-n rabbit` means the local node.
    const node = matchingNode(name, entry.nodes, name !== 'rabbit');
    return node === undefined ? [] : [{ entry, entryOrigin: entry.origin, node }];
  });
  const [first, second] = matches;
  if (second === undefined) return first;
  const defaultMatch = matches.find(({ entry }) => entry === fallback);
  if (defaultMatch) return defaultMatch;
  throw new DataError(
    `'${name}' is ambiguous: ${matches.map(({ entry, node }) => `${node} of ${entry.name}`).join(' or ')}. Add -C CLUSTER`,
  );
}

/** Returns the entry of the first name that any entry lists. Throws DataError like `findEntryForNode`. */
function findEntryForNodes(names: readonly string[] = [], config: Config, fallback: ClusterEntry | undefined) {
  for (const name of names) {
    const match = findEntryForNode(name, config, fallback);
    if (match) return { entry: match.entry, entryOrigin: match.entryOrigin };
  }
  return undefined;
}

function givenNode(flags: SettingsFlags, env: Environment, hasOtherTarget: boolean): Setting<string> | undefined {
  if (flags.node !== undefined) return { value: flags.node, origin: 'flag --node' };
  const [node, brokerNode] = [readVariable(env, 'RABBITCTL_NODE'), readVariable(env, 'RABBITMQ_NODENAME')];
  if (node) return { value: node, origin: 'environment RABBITCTL_NODE' };
  // RABBITMQ_NODENAME names the local node, so it is ignored once a cluster or an address is chosen.
  if (brokerNode && !hasOtherTarget) return { value: brokerNode, origin: 'environment RABBITMQ_NODENAME' };
  return undefined;
}

function resolveMember(entry: ClusterEntry, name: string, complete: (name: string) => string): string {
  const match = matchingNode(name, entry.nodes, true);
  if (match !== undefined) return match;
  // Completing the name with the local host name would not give a member of a remote cluster.
  if (!name.includes('@') && entry.nodes.length > 0) {
    throw new DataError(`no node of ${entry.name} is called '${name}'`, {
      hint: `Its nodes are ${entry.nodes.join(', ')}. Give the full name of a node that is not listed. To select a virtual host, use -p.`,
    });
  }
  return complete(name);
}

function requireEntry(
  name: string,
  origin: string,
  config: Config,
  env: Environment,
): { entry: ClusterEntry; entryOrigin: string } {
  const entry = config.clusters.get(name);
  if (entry) return { entry, entryOrigin: origin };
  throw noSuchCluster(name, config.clusters.keys(), config.file ?? `${defaultConfigFile(env)} (no file found)`);
}

export function noSuchCluster(name: string, configured: Iterable<string>, where: string): ConfigError {
  const names = sortBySimilarity(name, configured);
  const suggestion = nearest(name, names);
  const known =
    names.length === 0
      ? 'No cluster is configured.'
      : `${suggestion ? `Did you mean ${suggestion}? ` : ''}Known: ${names.join(', ')}.`;
  return new ConfigError(`there is no cluster '${name}' in ${where}`, {
    hint: `${known}\nTo add one, see: ${connectHelp}`,
  });
}
