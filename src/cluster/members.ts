import type { ManagementApi } from '../api/management-api.js';
import { listNodes } from '../api/nodes.js';
import type { Node } from './cluster.js';
import { httpCannotAnswer } from './http-cannot-answer.js';
import { ownMembers } from './own-facts.js';

/**
 * Returns the sorted names of all members, running or not. Falls back to `otherwise` if HTTP cannot answer. Propagates
 * API errors.
 */
export async function memberNames(
  api: ManagementApi,
  otherwise?: () => Promise<readonly string[]>,
): Promise<readonly string[]> {
  try {
    return (await listNodes(api, ['name'])).flatMap(({ name }) => name ?? []).sort();
  } catch (error) {
    if (otherwise === undefined || !httpCannotAnswer(error)) throw error;
    return otherwise();
  }
}

/** Returns the member names from the node tool. */
export async function membersByTool(node: Node): Promise<readonly string[]> {
  return (await ownMembers(node)).sort();
}
