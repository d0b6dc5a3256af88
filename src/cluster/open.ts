import type { ManagementApi } from '../api/management-api.ts';
import { getOverview, identityColumns } from '../api/overview.ts';
import { getCurrentUser } from '../api/users.ts';
import { hostOf, isFullName, matchingNode } from '../config/addresses.ts';
import type { NodeSettings } from '../config/node-settings.ts';
import { Passwords, Tokens } from '../config/secrets.ts';
import type { ProcessContext, Settings } from '../config/settings.ts';
import { asUnknown, DataError } from '../errors.ts';
import { BrokerNode, fetchVersion, type SharedNodeState } from './broker-node.ts';
import type { Cluster, Node, NodeVersion } from './cluster.ts';
import { memberNames, sortedMembersViaTool, versionViaTool } from './discovery.ts';
import { withExportFallback } from './export-fallback.ts';
import { FailoverApi } from './failover-api.ts';
import { MemberWatch } from './member-watch.ts';
import { timeoutInMs } from './node-clients.ts';
import { type Retry, retrying } from './retry.ts';
import type { WriteGate } from './write-gate.ts';

export type { ProcessContext } from '../config/settings.ts';

/** The cluster that settings describe. Connects to nothing, loads neither the HTTP nor the SSH client. */
export function openCluster(settings: Settings, options: ProcessContext, retry?: Retry): Cluster {
  return new ConfiguredCluster(settings, options, retry);
}

class ConfiguredCluster implements Cluster {
  readonly name: string;
  readonly nodes: readonly BrokerNode[];
  readonly listedNames: readonly string[];
  api: ManagementApi;
  readonly retry: Retry | undefined;
  readonly writeGate: WriteGate = {};
  readonly isDetoured: boolean;
  readonly #settings: Settings;
  readonly #context: ProcessContext;
  readonly #shared: SharedNodeState;
  readonly #watch: MemberWatch | undefined;
  /** Unconfigured members, cached so that each node's connection is shared. */
  readonly #found = new Map<string, BrokerNode>();
  /** Undefined with -n, which disables failover until `failOverTo`. */
  #failover: FailoverApi | undefined;
  /** The node at a bare address is silent, and its machine's default node may be another member. */
  #isTargetAmbiguous = false;
  #version: Promise<NodeVersion> | undefined;

  constructor(settings: Settings, options: ProcessContext, retry: Retry | undefined) {
    this.retry = retry;
    this.name = settings.cluster.value;
    this.isDetoured = options.isDetoured === true;
    this.#settings = settings;
    this.#context = options;
    this.#shared = {
      apiOnly: settings.apiOnly.value,
      timeout: settings.timeout.value,
      passwords: options.credentials?.passwords ?? new Passwords(options),
      tokens: options.credentials?.tokens ?? new Tokens(options),
      retry,
      writeGate: this.writeGate,
      hasNeighbour: (node) =>
        this.#opened.some((other) => sharesAddress(node, other) && hostOf(other.name) === hostOf(node.name)),
    };
    this.listedNames = settings.listedNames;
    this.nodes = settings.nodes.map((node) => this.#open(node));
    this.#watch = options.watch && new MemberWatch(this, options.watch);
    this.#failover = settings.nodeGiven ? undefined : this.#failingOver();
    this.api = this.#clusterApi();
  }

  async failOverTo(names: readonly string[], peer?: Node): Promise<void> {
    this.#isTargetAmbiguous = peer !== undefined && new Set(names.map(hostOf)).size < names.length;
    const members = await this.#membersNamed(names);
    const first = peer?.api ?? this.#failover?.answering ?? this.#target.api;
    // A configured node that has not joined yet would answer for a cluster of its own.
    const configured: readonly Node[] = this.#settings.nodeGiven
      ? []
      : this.nodes.filter((node) => members.includes(node) || node.address === first);
    // A derived or shared address may belong to another node, so these members verify their name and find their port.
    const pinned = members.filter(
      (node) => !configured.includes(node) || members.some((other) => sharesAddress(node, other)),
    );
    const candidates = [
      ...configured.map(({ name, address }) => ({ name, api: address })),
      ...pinned.map(({ name, api }) => ({ name, api })),
    ];
    if (peer !== undefined) this.#context.warn(`${this.#target.name} does not answer: using ${peer.name} instead`);
    this.#failover = new FailoverApi({
      name: this.name,
      candidates: candidates.toSorted((one, other) => Number(other.api === first) - Number(one.api === first)),
      discover: async () => [],
      warn: this.#context.warn,
      deadline: timeoutInMs(this.#shared.timeout),
    });
    this.api = this.#clusterApi();
  }

  avoid(members: readonly string[]): void {
    this.#failover?.avoid(members);
  }

  watched(node: Node, api: ManagementApi): ManagementApi {
    return this.#watch?.watched(node, api) ?? api;
  }

  isCutOff(node: Node): boolean {
    return this.#watch?.isOutvoted(node) === true;
  }

  async chooseMember(): Promise<Node> {
    if (this.#watch === undefined || Math.max(this.nodes.length, this.listedNames.length) < 2) return this.answering();
    const isWell = await getCurrentUser(this.#failover ?? this.watched(this.#target, this.#target.address)).catch(
      asUnknown,
    );
    const node = await this.answering();
    if (isWell) this.#watch.reportSilentPeers(node);
    return node;
  }

  async target(): Promise<Node> {
    await this.#target.learnName();
    return this.#target;
  }

  async answering(): Promise<Node> {
    const api = this.#failover?.answering;
    const node = this.#opened.find((candidate) => candidate.address === api || candidate.api === api);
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
    return this.#membersNamed(names);
  }

  async #membersNamed(names: readonly string[]): Promise<readonly Node[]> {
    // Resolve the name of a node known only by address, so that it is not created again as a member.
    if (this.#settings.nodes[0].name.value === undefined && !this.#isTargetAmbiguous) await this.target();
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
    await Promise.all(this.#opened.map((node) => node.close()));
  }

  #clusterApi(): ManagementApi {
    return withExportFallback(this.#retrying(this.#failover ?? this.watched(this.#target, this.#target.api)), {
      nodes: this.#shared.apiOnly ? undefined : () => this.#exporters(),
      warn: this.#context.warn,
    });
  }

  get #opened(): readonly BrokerNode[] {
    return [...this.nodes, ...this.#found.values()];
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
    // The target would name its version only once its peer has been dropped.
    const api = this.#failover ?? (this.#watch?.hasStalled ? this.api : undefined);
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
    const candidate = (node: BrokerNode) => ({
      name: node.name,
      api: node.address,
      watched: this.watched(node, node.address),
    });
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

const sharesAddress = (node: Node, other: Node): boolean =>
  node.name !== other.name && node.address.url === other.address.url;
