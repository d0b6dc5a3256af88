import type { CommandClass } from './base-command.js';

/** What the API throws, told by its properties: a command that asked nothing over HTTP does not load its errors. */
interface TagNeeded extends Error {
  readonly tag: string;
  withTag(tag: string): Error;
}

/**
 * The server names the tag that its first refused answer wants, and another answer of the same command may want more: whoever
 * is told is told of the one that all of it needs. Any other error stays as it is.
 */
export async function tagForCommand(error: unknown, name: string, { section }: CommandClass): Promise<unknown> {
  if (!isTagNeeded(error)) return error;
  const isWhole = section === 'whole_cluster';
  if (!isWhole && !asksMore.includes(name)) return error;
  const needed = isWhole ? await tagOfWholeCluster(name) : await tagOf(name);
  return rankOf(needed) > rankOf(error.tag) ? error.withTag(needed) : error;
}

/** Before they change anything they look at what a lower tag may see. Of others the server's word is right for its version. */
const asksMore = ['add_member', 'delete_member', 'restart_shovel', 'restart_federation_link'];

const isTagNeeded = (error: unknown): error is TagNeeded => error instanceof Error && 'withTag' in error;

const tagOf = async (name: string) => (await import('./needs.js')).tagOf(name);
const tagOfWholeCluster = async (name: string) => (await import('./whole-cluster-needs.js')).tagOfWholeCluster(name);

const ranks = ['management', 'monitoring', 'policymaker', 'administrator'];
/** A condition may stand behind the tag. */
const rankOf = (tag: string): number => ranks.indexOf(tag.split(' ')[0] ?? '');
