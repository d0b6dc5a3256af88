import type { ManagementApi } from '../api/management-api.js';
import { listNodes } from '../api/nodes.js';
import type { Node } from './cluster.js';
import { allowsFallback } from './fallback.js';
import { membersViaTool } from './node-tool-queries.js';

/**
 * Returns the sorted names of all members, running or not. Falls back to `fallback` if HTTP cannot answer. Propagates
 * API errors.
 */
export async function memberNames(
  api: ManagementApi,
  fallback?: () => Promise<readonly string[]>,
): Promise<readonly string[]> {
  try {
    return (await listNodes(api, ['name'])).flatMap(({ name }) => name ?? []).sort();
  } catch (error) {
    if (fallback === undefined || !allowsFallback(error)) throw error;
    return fallback();
  }
}

/** Returns the member names from the node tool. */
export async function sortedMembersViaTool(node: Node): Promise<readonly string[]> {
  return (await membersViaTool(node)).sort();
}
