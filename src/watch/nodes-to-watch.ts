import type { Cluster, Node } from '../cluster/cluster.js';
import { memberNames } from '../cluster/members.js';
import { CheckFailed, DataError, TimedOut, Unavailable } from '../errors.js';

/**
 * Returns all members and configured nodes, or only the configured ones if no node answers. Throws NotPermitted and
 * settings errors. Uses only HTTP and runs nothing on a machine.
 */
export async function nodesToWatch(cluster: Cluster): Promise<readonly Node[]> {
  try {
    const names = await memberNames(cluster.api);
    // Resolve the name of a member configured only by address, or it would be watched twice.
    if (cluster.nodes.some(({ name }) => !name.includes('@'))) await cluster.target();
    return [...new Set([...(await cluster.named(names)), ...cluster.nodes])];
  } catch (error) {
    if (![Unavailable, TimedOut, CheckFailed, DataError].some((Kind) => error instanceof Kind)) throw error;
    return cluster.nodes;
  }
}
