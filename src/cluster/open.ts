import type { ManagementApi } from '../api/management-api.js';
import { getOverview, identityColumns } from '../api/overview.js';
import { isFullName, matchingNode } from '../config/addresses.js';
import type { NodeSettings } from '../config/node-settings.js';
import { Passwords, Tokens } from '../config/secrets.js';
import type { ProcessContext, Settings } from '../config/settings.js';
import { DataError } from '../errors.js';
import { BrokerNode, fetchVersion, type SharedNodeState } from './broker-node.js';
import type { Cluster, Node, NodeVersion } from './cluster.js';
import { memberNames, sortedMembersViaTool, versionViaTool } from './discovery.js';
import { withExportFallback } from './export-fallback.js';
import { FailoverApi } from './failover-api.js';
import { timeoutInMs } from './node-clients.js';
import { type Retry, retrying } from './retry.js';

export type { ProcessContext } from '../config/settings.js';

/** The cluster that settings describe. Connects to nothing, loads neither the HTTP nor the SSH client. */
export function openCluster(settings: Settings, options: ProcessContext, retry?: Retry): Cluster {
  return new ConfiguredCluster(settings, options, retry);
}

class ConfiguredCluster implements Cluster {
  readonly name: string;
  readonly nodes: readonly BrokerNode[];
  readonly api: ManagementApi;
  readonly retry: Retry | undefined;
  readonly #settings: Settings;
  readonly #context: ProcessContext;
  readonly #shared: SharedNodeState;
  /** Unconfigured members, cached so that each node's connection is shared. */
  readonly #found = new Map<string, BrokerNode>();
  /** Undefined with -n, which disables failover. */
  readonly #failover: FailoverApi | undefined;
  #version: Promise<NodeVersion> | undefined;

  constructor(settings: Settings, options: ProcessContext, retry: Retry | undefined) {
    this.retry = retry;
    this.name = settings.cluster.value;
    this.#settings = settings;
    this.#context = options;
    this.#shared = {
      apiOnly: settings.apiOnly.value,
      timeout: settings.timeout.value,
      passwords: new Passwords(options),
      tokens: new Tokens(options),
      retry,
    };
    this.nodes = settings.nodes.map((node) => this.#open(node));
    this.#failover = settings.nodeGiven ? undefined : this.#failingOver();
    this.api = withExportFallback(this.#retrying(this.#failover ?? this.#target.api), {
      nodes: settings.apiOnly.value ? undefined : () => this.#exporters(),
      warn: options.warn,
    });
  }

  async target(): Promise<Node> {
    await this.#target.learnName();
    return this.#target;
  }

  async answering(): Promise<Node> {
    const api = this.#failover?.answering;
    const node = [...this.nodes, ...this.#found.values()].find((candidate) => candidate.address === api);
    if (node === undefined) return this.target();
    await node.learnName();
    return node;
  }

  version(): Promise<NodeVersion> {
    this.#version ??= this.#askVersion().catch((error: unknown) => {
      this.#version = undefined;
      throw error;
    });
    return this.#version;
  }

  async members(): Promise<readonly Node[]> {
    const names = await memberNames(this.api, this.#shared.apiOnly ? undefined : () => this.#membersByTools());
    // Resolve the name of a node known only by address, so that it is not created again as a member.
    if (this.#settings.nodes[0].name.value === undefined) await this.target();
    return names.map((name) => this.#member(name));
  }

  async named(names: readonly string[]): Promise<readonly Node[]> {
    const found = new Set<Node>();
    for (const name of names) found.add(await this.#named(name));
    return [...found];
  }

  async close(): Promise<void> {
    this.retry?.stop();
    await this.api.close();
    await Promise.all([...this.nodes, ...this.#found.values()].map((node) => node.close()));
  }

  get #target(): BrokerNode {
    return this.nodes[0] ?? this.#open(this.#settings.nodes[0]);
  }

  async #named(name: string): Promise<Node> {
    const knownName = matchingNode(name, nodeNames(this.nodes), true) ?? (isFullName(name) ? name : undefined);
    if (knownName !== undefined) return this.#member(knownName);
    const members = nodeNames(await this.members());
    const found = matchingNode(name, members, true);
    if (found !== undefined) return this.#member(found);
    throw new DataError(`no member of ${this.name} is called '${name}'`, { hint: `Members: ${members.join(', ')}.` });
  }

  /**
   * Queries all node tools in parallel to avoid waiting for a node that is down. If none answers, returns the
   * configured nodes.
   */
  async #membersByTools(): Promise<readonly string[]> {
    const queries = this.nodes.map(async (node) => {
      await node.learnName();
      return sortedMembersViaTool(node);
    });
    try {
      return await Promise.any(queries);
    } catch (failures) {
      const [failure] = (failures as AggregateError).errors;
      if (this.nodes.length < 2) throw failure;
      this.#context.warn(
        `Could not list the members of ${this.name} (${failure instanceof Error ? failure.message : failure}): using the ${this.nodes.length} nodes in the config file`,
      );
      return nodeNames(this.nodes);
    }
  }

  async #exporters(): Promise<readonly Node[]> {
    const first = await this.answering();
    return this.#failover === undefined ? [first] : [...new Set([first, ...this.nodes])];
  }

  #askVersion(): Promise<NodeVersion> {
    const api = this.#failover;
    if (api === undefined) return this.#target.version();
    // Not `target.version()`: it would ask over HTTP once more.
    const fallback = async () => versionViaTool(await this.target());
    return fetchVersion(
      () => getOverview(this.#retrying(api), identityColumns),
      this.#shared.apiOnly ? undefined : fallback,
    );
  }

  #retrying(api: ManagementApi): ManagementApi {
    return this.retry === undefined ? api : retrying(this.retry, api);
  }

  #open(settings: NodeSettings): BrokerNode {
    return new BrokerNode(settings, this.#context, this.#shared);
  }

  #member(name: string): BrokerNode {
    const known = this.nodes.find((node) => node.name === name) ?? this.#found.get(name);
    if (known) return known;
    const member = this.#open(this.#settings.forMember(name));
    this.#found.set(name, member);
    return member;
  }

  #failingOver(): FailoverApi {
    const candidate = (node: BrokerNode) => ({ name: node.name, api: node.address });
    return new FailoverApi({
      name: this.name,
      candidates: this.nodes.map(candidate),
      discover: async (api) => {
        const unnamed = this.nodes.some((node) => !node.name.includes('@'));
        // The node at a bare address is one of the members, but identifying it is not worth a request.
        if (unnamed) return [];
        return (await memberNames(api)).map((name) => candidate(this.#member(name)));
      },
      warn: this.#context.warn,
      deadline: timeoutInMs(this.#shared.timeout),
    });
  }
}

const nodeNames = (nodes: readonly Node[]): readonly string[] => nodes.map(({ name }) => name);
