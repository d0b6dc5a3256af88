import type { ApiSettings } from '../api/api-settings.ts';
import type { ManagementApi } from '../api/management-api.ts';
import type { Overview } from '../api/overview.ts';
import { shortHost } from '../config/addresses.ts';
import { builtIn, type NodeSettings } from '../config/node-settings.ts';
import type { ProcessContext } from '../config/settings.ts';
import { Unavailable } from '../errors.ts';
import type { Host, Output } from '../ssh/host.ts';
import type { Node, NodeVersion, ToolCallOptions } from './cluster.ts';
import { listenersViaTool, nodeNameViaTool, versionViaTool } from './discovery.ts';
import { allowsFallback } from './fallback.ts';
import { apiSettingsOf, createApiFactory, createNodeHost, type SharedCredentials } from './node-clients.ts';
import { PinnedApi } from './pinned-api.ts';
import { type Retry, reportingTo } from './retry.ts';
import { throughGate, type WriteGate } from './write-gate.ts';

/** State shared by all nodes of an invocation. */
export interface SharedNodeState extends SharedCredentials {
  readonly apiOnly: boolean;
  /** Request timeout in seconds. */
  readonly timeout: number | undefined;
  readonly retry?: Retry | undefined;
  readonly writeGate?: WriteGate;
  /** Whether another known node has the same machine and address. */
  readonly hasNeighbour?: (node: Node) => boolean;
}

/** A node built from its settings. Connects on first use. */
export class BrokerNode implements Node {
  readonly host: Host;
  readonly localTools: Node['localTools'];
  readonly login: Node['login'];
  readonly apiSettings: () => Promise<ApiSettings>;
  readonly sudo: boolean | undefined;
  /** The API at this node's address, whichever node answers. Sufficient for cluster-wide requests. */
  readonly address: ManagementApi;
  readonly api: PinnedApi;
  readonly #shared: SharedNodeState;
  readonly #localGuess: string | undefined;
  #name: string | undefined;
  /** The attempt of --retry in which the name had to be guessed. The next attempt asks again. */
  #guessedIn: number | undefined;
  #version: Promise<NodeVersion> | undefined;

  constructor(settings: NodeSettings, options: ProcessContext, shared: SharedNodeState) {
    this.#name = settings.name.value;
    this.#localGuess = settings.localGuess;
    this.#shared = shared;
    this.sudo = settings.ssh.sudo.value;
    const { username, password, token } = settings.api;
    const user = () => shared.passwords.username(username);
    const login = { username: user, password: async () => shared.passwords.fetch(password, await user()) };
    this.login = token.value === undefined ? login : undefined;
    const host = createNodeHost(settings, options);
    this.host = shared.apiOnly ? apiOnlyHost(host) : host;
    const here = { ...settings, ssh: { ...settings.ssh, host: builtIn(undefined) } };
    const order = shared.apiOnly ? undefined : settings.ssh.localTools;
    this.localTools = order && { host: createNodeHost(here, options), first: order === 'first', note: options.warn };
    this.apiSettings = () => apiSettingsOf(settings, this.host, options, shared);
    const create = createApiFactory(settings, this.host, options, shared);
    const open = (url: string) =>
      throughGate(shared.writeGate ?? {}, shared.retry ? reportingTo(shared.retry, create(url)) : create(url));
    this.address = open(settings.api.url.value);
    this.api = new PinnedApi({
      name: settings.name.value,
      api: this.address,
      open,
      fixed: settings.api.fixed,
      hasNeighbour: () => shared.hasNeighbour?.(this) === true,
      ...(!shared.apiOnly && { ownListeners: () => listenersViaTool(this) }),
    });
  }

  get name(): string {
    // HTTP may come back after the name was guessed.
    const corrected = this.#guessedIn === undefined ? undefined : this.api.answeringNode;
    return corrected ?? this.#name ?? this.address.url;
  }

  /** Resolves the name of a node known only by address: over HTTP, then with the node tool, or else `rabbit@HOST`. */
  async learnName(): Promise<string> {
    const attempt = this.#shared.retry?.restarts ?? 0;
    if (this.#name !== undefined && (this.#guessedIn ?? attempt) === attempt) return this.name;
    const name = await this.#answeringName();
    this.#guessedIn = name === undefined ? attempt : undefined;
    this.#name = name ?? this.#localGuess ?? `rabbit@${shortHost(new URL(this.address.url).hostname)}`;
    return this.#name;
  }

  async tool(tool: string, words: readonly string[], options?: ToolCallOptions): Promise<Output> {
    const { callTool } = await import('./tool-call.ts');
    return callTool(this, tool, words, options);
  }

  version(): Promise<NodeVersion> {
    this.#version ??= this.#askVersion().catch((error: unknown) => {
      this.#version = undefined;
      throw error;
    });
    return this.#version;
  }

  async close(): Promise<void> {
    await this.api.close();
    await this.host.close();
    await this.localTools?.host.close();
  }

  async #answeringName(): Promise<string | undefined> {
    // Another node of this machine may have the default port, so the tool knows better.
    const asksToolFirst = this.#localGuess !== undefined && !this.#shared.apiOnly;
    const local = asksToolFirst ? await nodeNameViaTool(this).catch(() => undefined) : undefined;
    if (local !== undefined) {
      this.api.pinTo(local);
      return local;
    }
    try {
      return (await this.api.overview()).node;
    } catch (error) {
      if (!allowsFallback(error) || this.#shared.apiOnly) throw error;
      // The command reports any failure to reach the machine when it tries to use it.
      return asksToolFirst ? undefined : nodeNameViaTool(this).catch(() => undefined);
    }
  }

  #askVersion(): Promise<NodeVersion> {
    const fallback = async () => {
      await this.learnName();
      return versionViaTool(this);
    };
    return fetchVersion(() => this.api.overview(), this.#shared.apiOnly ? undefined : fallback);
  }
}

/**
 * Returns the version from the overview, or from `fallback` if HTTP cannot answer or omits it. With --api-only, `fallback` is
 * undefined and an unknown version is empty. Propagates errors from both.
 */
export async function fetchVersion(
  overview: () => Promise<Overview>,
  fallback: (() => Promise<NodeVersion>) | undefined,
): Promise<NodeVersion> {
  try {
    const { rabbitmq_version: rabbitmq = '', erlang_version: erlang = '' } = await overview();
    if (fallback === undefined || (rabbitmq !== '' && erlang !== '')) return { rabbitmq, erlang };
  } catch (error) {
    if (fallback === undefined || !allowsFallback(error)) throw error;
  }
  return fallback();
}

/** Wraps a host so that it runs no programs (--api-only). An explicitly requested tunnel still works. */
function apiOnlyHost(host: Host): Host {
  return {
    name: host.name,
    run: async () => {
      throw new Unavailable(`this needs the node tools on ${host.name}, but --api-only forbids them`, {
        hint: 'Remove --api-only (RABBITCTL_API_ONLY, api_only in the config file), or run it on the machine itself.',
      });
    },
    connect: (address, port) => host.connect(address, port),
    close: () => host.close(),
  };
}
