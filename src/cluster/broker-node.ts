import type { ManagementApi } from '../api/management-api.js';
import { shortHost } from '../config/node-name.js';
import type { NodeSettings } from '../config/node-settings.js';
import type { Surroundings } from '../config/surroundings.js';
import type { Host, Output } from '../ssh/host.js';
import { apiOnlyHost } from './api-only-host.js';
import { askVersion } from './ask-version.js';
import type { Node, NodeVersion, ToolCallOptions } from './cluster.js';
import { apiOpener, hostOfNode, type Logins } from './connections.js';
import { httpCannotAnswer } from './http-cannot-answer.js';
import { ownListeners, ownName, ownVersion } from './own-facts.js';
import { PinnedApi } from './pinned-api.js';

/** State shared by all nodes of an invocation. */
export interface RunShared extends Logins {
  readonly apiOnly: boolean;
  /** Request timeout in seconds. */
  readonly timeout: number | undefined;
}

/** A node built from its settings. Connects on first use. */
export class BrokerNode implements Node {
  readonly host: Host;
  readonly sudo: boolean | undefined;
  /** The API at this node's address, whichever node answers. Sufficient for cluster-wide requests. */
  readonly address: ManagementApi;
  readonly api: PinnedApi;
  readonly #shared: RunShared;
  #name: string | undefined;
  #version: Promise<NodeVersion> | undefined;

  constructor(settings: NodeSettings, surroundings: Surroundings, shared: RunShared) {
    this.#name = settings.name.value;
    this.#shared = shared;
    this.sudo = settings.ssh.sudo.value;
    const host = hostOfNode(settings, surroundings);
    this.host = shared.apiOnly ? apiOnlyHost(host) : host;
    const open = apiOpener(settings, this.host, surroundings, shared);
    this.address = open(settings.api.url.value);
    this.api = new PinnedApi({
      name: settings.name.value,
      api: this.address,
      open,
      fixed: settings.api.fixed,
      ...(!shared.apiOnly && { ownListeners: () => ownListeners(this) }),
    });
  }

  get name(): string {
    return this.#name ?? this.address.url;
  }

  /** Resolves the name of a node known only by address: over HTTP, then with the node tool, or else `rabbit@HOST`. */
  async learnName(): Promise<string> {
    this.#name ??= (await this.#answeringName()) ?? `rabbit@${shortHost(new URL(this.address.url).hostname)}`;
    return this.#name;
  }

  async tool(tool: string, words: readonly string[], options?: ToolCallOptions): Promise<Output> {
    const { callTool } = await import('./tool-call.js');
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
  }

  async #answeringName(): Promise<string | undefined> {
    try {
      return (await this.api.overview()).node;
    } catch (error) {
      if (!httpCannotAnswer(error) || this.#shared.apiOnly) throw error;
      // The command reports any failure to reach the machine when it tries to use it.
      return ownName(this).catch(() => undefined);
    }
  }

  #askVersion(): Promise<NodeVersion> {
    const own = async () => {
      await this.learnName();
      return ownVersion(this);
    };
    return askVersion(() => this.api.overview(), this.#shared.apiOnly ? undefined : own);
  }
}
