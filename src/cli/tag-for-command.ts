import type { CommandClass } from './base-command.js';

/** A structural type for the API's error, so that commands without HTTP need not load its module. */
interface TagNeeded extends Error {
  readonly tag: string;
  withTag(tag: string): Error;
}

/**
 * Reports the highest tag that the command needs, not only the one for the first refused request. Other errors pass
 * unchanged.
 */
export async function tagForCommand(error: unknown, name: string, { section }: CommandClass): Promise<unknown> {
  if (!isTagNeeded(error)) return error;
  const isWhole = section === 'whole_cluster';
  if (!isWhole && !asksMore.includes(name)) return error;
  const needed = isWhole ? await tagOfWholeCluster(name) : await tagOf(name);
  return rankOf(needed) > rankOf(error.tag) ? error.withTag(needed) : error;
}

/**
 * These commands first read data that needs a lower tag. For others, the tag that the server names is right for its
 * version.
 */
const asksMore = ['add_member', 'delete_member', 'restart_shovel', 'restart_federation_link'];

const isTagNeeded = (error: unknown): error is TagNeeded => error instanceof Error && 'withTag' in error;

const tagOf = async (name: string) => (await import('./needs.js')).tagOf(name);
const tagOfWholeCluster = async (name: string) => (await import('./whole-cluster-needs.js')).tagOfWholeCluster(name);

const ranks = ['management', 'monitoring', 'policymaker', 'administrator'];
/** A further condition may follow the tag's name. */
const rankOf = (tag: string): number => ranks.indexOf(tag.split(' ')[0] ?? '');
