import type { Cluster } from '../../cluster/cluster.js';
import type { RunNodes } from '../../cluster/runs/member.js';
import { changesMembers, mayBeStopped } from '../../cluster/runs/run-kind.js';
import type { RunOptions } from '../../cluster/runs/run-options.js';
import { headOf, hostOf, matchingNode } from '../../config/node-name.js';
import { CheckFailed, UsageError } from '../../errors.js';
import { discoverMembers } from './discover-members.js';
import { openMembers, openOutsiders } from './open-members.js';

/**
 * Opens all nodes involved in a run. Only asks the cluster for its members, and throws if that fails. Throws
 * CheckFailed if the joining or leaving node is the only member.
 */
export async function openRunNodes(cluster: Cluster, options: RunOptions): Promise<RunNodes> {
  if (mayBeStopped(options.kind) || options.kind === 'upgrade-all-at-once') {
    return { members: await openOutsiders(cluster, await discoverMembers(cluster), options), outsiders: [] };
  }
  const members = await openMembers(cluster, options);
  if (!changesMembers(options.kind)) return { members, outsiders: [] };
  const known = [...new Set([...members, ...cluster.nodes].map(({ name }) => name))];
  const named = (options.nodes ?? []).map((word) => fullName(word, known));
  // In create-cluster, the first node is the cluster that the others join.
  const names = options.kind === 'create-cluster' ? named.slice(1) : named;
  const others = members.filter(({ name }) => !names.includes(name));
  if (others.length === 0) throw noOtherMemberError(names);
  return { members: others, outsiders: await openOutsiders(cluster, names, options) };
}

/**
 * Expands a short node name. `mq4` is a host, and gets the name prefix of the other nodes. If the known nodes share one
 * machine, `test_rabbit_4` is another node on it.
 */
export function fullName(word: string, known: readonly string[]): string {
  const found = matchingNode(word, known, true);
  if (found !== undefined) return found;
  if (word.includes('@')) return word;
  const [first] = known;
  if (first !== undefined && /^[A-Za-z0-9._-]+$/.test(word)) {
    return isNamePrefix(word, known) ? `${word}@${hostOf(first)}` : `${headOf(first)}@${word}`;
  }
  throw new UsageError(`${word} is not a valid node name`, { hint: 'A node name looks like rabbit@mq4.' });
}

/**
 * True if `word` is the part before the @. With only one known node, a name like test_rabbit_1 shows that it is one of
 * several.
 */
function isNamePrefix(word: string, known: readonly string[]): boolean {
  if (new Set(known.map(hostOf)).size > 1 || word.includes('.')) return false;
  const withoutNumber = (name: string) => name.replace(/\d+$/, '');
  return known.length > 1 || known.some((name) => withoutNumber(headOf(name)) === withoutNumber(word));
}

function noOtherMemberError(names: readonly string[]): CheckFailed {
  const [name = ''] = names;
  return new CheckFailed(`this cluster has no members other than ${names.join(' and ')}`, {
    node: name,
    hint: 'Connect to a member that stays in the cluster: use -n, or list it first in the config file. A single-node cluster has no such member.',
  });
}
