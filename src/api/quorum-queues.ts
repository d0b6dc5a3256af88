import { DataError } from '../errors.js';
import { type ManagementApi, path } from './management-api.js';
import { expectList } from './shapes.js';

export interface QuorumQueue {
  readonly vhost: string;
  readonly queue: string;
}

/**
 * Adds a member on a node; succeeds if it already exists. `membership` needs 4.0. Throws ApiRefused: 405 if the version
 * lacks the route or the configuration forbids it, otherwise 503 with the server's reason (`not_found`,
 * `node_not_running`).
 */
export async function addMember(
  api: ManagementApi,
  { vhost, queue }: QuorumQueue,
  node: string,
  membership?: string,
): Promise<void> {
  await api.request('POST', path`queues/quorum/${vhost}/${queue}/replicas/add`, {
    body: membership === undefined ? { node } : { node, membership },
  });
}

/** Removes the member on a node; succeeds if there is none. Throws NotFound, or ApiRefused like `addMember`. */
export async function deleteMember(api: ManagementApi, { vhost, queue }: QuorumQueue, node: string): Promise<void> {
  await api.request('DELETE', path`queues/quorum/${vhost}/${queue}/replicas/delete`, { body: { node } });
}

/** Returns each member's Raft status, with the node tool's column names (since 3.13.7). Throws NotFound or ApiRefused. */
export async function quorumStatus(
  api: ManagementApi,
  { vhost, queue }: QuorumQueue,
): Promise<readonly Readonly<Record<string, unknown>>[]> {
  return expectList(api, await api.request('GET', path`queues/quorum/${vhost}/${queue}/status`));
}

export interface GrowOptions {
  readonly strategy: string;
  /** Name patterns; the default matches all. */
  readonly vhosts?: string | undefined;
  readonly queues?: string | undefined;
  readonly membership?: string | undefined;
}

/**
 * Adds members on a node (since 3.12.1). The server reports no per-queue results. Throws NotFound if the node is not
 * running, ApiRefused if the configuration forbids it.
 */
export async function growOnNode(
  api: ManagementApi,
  node: string,
  { strategy, vhosts = '.*', queues = '.*', membership }: GrowOptions,
): Promise<void> {
  await api.request('POST', path`queues/quorum/replicas/on/${node}/grow`, {
    body: { strategy, vhost_pattern: vhosts, queue_pattern: queues, ...(membership !== undefined && { membership }) },
  });
}

/** Removes all members from a node; otherwise like `growOnNode`. */
export async function shrinkOnNode(api: ManagementApi, node: string): Promise<void> {
  await api.request('DELETE', path`queues/quorum/replicas/on/${node}/shrink`);
}

/** Spreads the leaders of all replicated queues evenly. The server works asynchronously and reports no result. */
export async function rebalanceLeaders(api: ManagementApi): Promise<void> {
  await api.request('POST', path`rebalance/queues`);
}

/** Explains a NotFound from `growOnNode` or `shrinkOnNode`. */
export const noSuchMember =
  (node: string) =>
  (cause: Error): DataError =>
    new DataError(`${node} is not a running member of the cluster`, { exitCode: 69, cause });
