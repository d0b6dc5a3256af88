import type { ManagementApi, Method, Path, RequestOptions } from '../api/management-api.ts';
import { getListeners, getOverview, identityColumns, isTcp, type Listener, type Overview } from '../api/overview.ts';
import { hostOf, withPort } from '../config/addresses.ts';
import { Unavailable } from '../errors.ts';

/** A different node answers at the requested node's address. Only the identity check was sent. */
class AnotherNodeAnswers extends Unavailable {
  readonly why = 'another-node';
}

export interface PinnedOptions {
  /** If undefined, pins the first node that answers. */
  readonly name: string | undefined;
  /** The API at the configured address. */
  readonly api: ManagementApi;
  readonly open: (url: string) => ManagementApi;
  /** The address is configured for this specific node, so no other port is tried. */
  readonly fixed: boolean;
  /** Whether another known node has the same machine and address. */
  readonly hasNeighbour?: () => boolean;
  /** Fetches the listeners with the node tool; absent if SSH is forbidden. */
  readonly ownListeners?: (() => Promise<readonly Listener[]>) | undefined;
}

interface PinnedTarget {
  readonly api: ManagementApi;
  readonly overview: Overview;
}

/**
 * An API pinned to one node. Verifies the node's identity before the first request, and searches for its port if
 * another node answers.
 */
export class PinnedApi implements ManagementApi {
  /** The name of the pinned node, once it has answered. */
  answeringNode: string | undefined;
  #options: PinnedOptions;
  #pinning: Promise<PinnedTarget> | undefined;
  #recheck: Promise<void> | undefined;
  #url: string;

  constructor(options: PinnedOptions) {
    this.#options = options;
    this.#url = options.api.url;
  }

  get url(): string {
    return this.#url;
  }

  /** Sets the name of a node that was opened without one. */
  pinTo(name: string): void {
    this.#options = { ...this.#options, name };
    this.#pinning = undefined;
  }

  /** Returns the node's name and version; cached after the first request. */
  async overview(): Promise<Overview> {
    return (await this.#pinned()).overview;
  }

  async request(method: Method, path: Path, options?: RequestOptions): Promise<unknown> {
    const { api, overview } = await this.#pinned();
    if (isNodeLocalPath(path)) await this.#recheckIdentity(api, overview);
    return api.request(method, path, options);
  }

  async *stream(method: Method, path: Path, options?: RequestOptions): AsyncIterable<Uint8Array> {
    const { api } = await this.#pinned();
    yield* api.stream(method, path, options);
  }

  async *items(path: Path, options?: RequestOptions): AsyncIterable<readonly unknown[]> {
    const { api } = await this.#pinned();
    yield* api.items(path, options);
  }

  async close(): Promise<void> {
    // Close this first, to abort a pending identity check.
    await this.#options.api.close();
    const pinned = await this.#pinning?.catch(() => undefined);
    await pinned?.api.close();
  }

  /** Repeats the identity check to detect a load balancer, which would let another node answer for this one. */
  async #recheckIdentity(api: ManagementApi, { node }: Overview): Promise<void> {
    if (node === undefined || new URL(api.url).hostname === hostOf(node)) return;
    const ask = async () => {
      const again = await getOverview(api, identityColumns);
      if (again.node !== undefined && again.node !== node) throw wrongNodeError(again.node, node, api.url);
    };
    this.#recheck ??= ask().catch((error: unknown) => {
      this.#recheck = undefined;
      throw error;
    });
    return this.#recheck;
  }

  #pinned(): Promise<PinnedTarget> {
    // After a failure the next request asks again: a node that was down may be back.
    this.#pinning ??= this.#pin().then(
      (target) => {
        this.answeringNode = target.overview.node;
        return target;
      },
      (error: unknown) => {
        this.#pinning = undefined;
        throw error;
      },
    );
    return this.#pinning;
  }

  async #pin(): Promise<PinnedTarget> {
    const { name, api, fixed, hasNeighbour } = this.#options;
    let overview: Overview;
    try {
      overview = await getOverview(api, identityColumns);
    } catch (error) {
      // The default port may belong to a stopped neighbour on the same machine.
      const mayHaveOwnPort =
        error instanceof Unavailable &&
        !fixed &&
        name !== undefined &&
        (isLocalExtra(name, api.url) || hasNeighbour?.());
      const found = mayHaveOwnPort ? await this.#search(name, name) : undefined;
      if (found === undefined) throw error;
      this.#url = found.api.url;
      return found;
    }
    if (name === undefined || overview.node === undefined || overview.node === name) return { api, overview };
    const elsewhere = fixed ? undefined : await this.#search(name, overview.node);
    if (elsewhere === undefined) throw wrongNodeError(overview.node, name, api.url);
    this.#url = elsewhere.api.url;
    return elsewhere;
  }

  async #search(name: string, other: string): Promise<PinnedTarget | undefined> {
    const { api, open, ownListeners } = this.#options;
    const reported = httpListeners(await getListeners(api).catch(() => []), name);
    const listeners =
      reported.length > 0 ? reported : httpListeners((await ownListeners?.().catch(() => [])) ?? [], name);
    for (const url of candidateUrls(api.url, listeners, name, other)) {
      const candidate = open(url);
      const overview = await getOverview(candidate, identityColumns).catch(() => undefined);
      if (overview?.node === name) return { api: candidate, overview };
      await candidate.close();
    }
    return undefined;
  }
}

/** A node on this machine without the default name is probably one of several. */
const isLocalExtra = (name: string, url: string): boolean =>
  !name.startsWith('rabbit@') && new URL(url).hostname === 'localhost';

/** Health checks apply to the answering node, except the cluster-wide alarms check. */
const isNodeLocalPath = (path: Path): boolean => path.startsWith('health/checks/') && path !== 'health/checks/alarms';

interface HttpListener {
  readonly protocol: 'http' | 'https';
  readonly port: number;
}

const httpListeners = (listeners: readonly Listener[], name: string): HttpListener[] =>
  listeners
    .filter(isTcp)
    .flatMap(({ node, protocol, port }) =>
      node === name && (protocol === 'http' || protocol === 'https') ? [{ protocol, port }] : [],
    );

/** Returns candidate URLs, same scheme first. Never downgrades from TLS to plain HTTP. */
function candidateUrls(url: string, listeners: readonly HttpListener[], name: string, other: string): string[] {
  const { protocol, hostname } = new URL(url);
  // Nodes on one machine share its address; a load balancer's address belongs to no node.
  const host = hostOf(name) === hostOf(other) ? hostname : hostOf(name);
  return listeners
    .map((listener) => ({ ...listener, same: `${listener.protocol}:` === protocol }))
    .filter((listener) => listener.same || listener.protocol === 'https')
    .sort((a, b) => Number(b.same) - Number(a.same))
    .map(({ protocol: kind, port }) =>
      withPort(url.replace(`//${hostname}`, `//${host}`).replace(protocol, `${kind}:`), port),
    );
}

function wrongNodeError(other: string, name: string, url: string): AnotherNodeAnswers {
  return new AnotherNodeAnswers(`${url} is answered by ${other}, not by ${name}`, {
    node: name,
    hint: `Is ${name} running with the management plugin? Set its address in the config file: [clusters.NAME.node."${name}"] api = { url = "…" }`,
  });
}
