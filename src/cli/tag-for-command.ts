import type { CommandClass } from './base-command.js';

/** A structural type for the API's error, so that commands without HTTP need not load its module. */
interface MissingTagError extends Error {
  readonly tag: string;
  withTag(tag: string): Error;
}

/**
 * Reports the highest tag that the command needs, not only the one for the first refused request. Other errors pass
 * unchanged.
 */
export async function withRequiredTag(error: unknown, name: string, { section }: CommandClass): Promise<unknown> {
  if (!isMissingTagError(error)) return error;
  const isWholeCluster = section === 'whole_cluster';
  if (!isWholeCluster && !commandsWithPriorRead.includes(name)) return error;
  const needed = isWholeCluster ? await loadWholeClusterTag(name) : await loadRequiredTag(name);
  return rankOf(needed) > rankOf(error.tag) ? error.withTag(needed) : error;
}

/**
 * These commands first read data that needs a lower tag. For others, the tag that the server names is right for its
 * version.
 */
const commandsWithPriorRead = ['add_member', 'delete_member', 'restart_shovel', 'restart_federation_link'];

const isMissingTagError = (error: unknown): error is MissingTagError => error instanceof Error && 'withTag' in error;

const loadRequiredTag = async (name: string) => (await import('./needs.js')).requiredTag(name);
const loadWholeClusterTag = async (name: string) => (await import('./whole-cluster-needs.js')).tagOfWholeCluster(name);

const tagRanks = ['management', 'monitoring', 'policymaker', 'administrator'];
/** A further condition may follow the tag's name. */
const rankOf = (tag: string): number => tagRanks.indexOf(tag.split(' ')[0] ?? '');
