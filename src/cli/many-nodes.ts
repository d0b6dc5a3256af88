import type { Cluster, Node } from '../cluster/cluster.js';
import { UsageError } from '../errors.js';
import type { CommandClass } from './base-command.js';
import type { GlobalFlags } from './global-flags.js';
import { flag, integer, option, ours } from './input.js';
import type { Terminal } from './terminal.js';

/** What every command takes that runs on many nodes at once. */
export const manyNodesFlags = {
  'all-nodes': ours(flag('on every member of the cluster, one result each')),
  nodes: ours(option('on these members, names separated by commas, one result each')),
  parallel: ours(integer('with --all-nodes or --nodes: at most so many at a time', undefined)),
};

export type ManyNodes = Pick<GlobalFlags, 'all-nodes' | 'nodes'>;

/** Rolling operations have a --nodes of their own: it says which nodes of the one operation. */
export const onManyNodes = ({ allNodes }: Pick<CommandClass, 'allNodes'>, flags: ManyNodes): boolean =>
  allNodes === true && (flags['all-nodes'] === true || flags.nodes !== undefined);

/** Throws UsageError for options of many nodes that contradict each other. */
export function checkManyNodes(command: CommandClass, flags: GlobalFlags): void {
  if (command.allNodes !== true) return;
  const { nodes, parallel } = flags;
  if (nodes !== undefined && flags['all-nodes'] === true)
    throw new UsageError('--nodes and --all-nodes exclude each other');
  if (nodes !== undefined && flags.node !== undefined) throw new UsageError('--nodes and --node exclude each other');
  if (nodes !== undefined && namesIn(nodes).length === 0) throw new UsageError('--nodes names no node');
  if (parallel === undefined) return;
  if (!onManyNodes(command, flags)) throw new UsageError('--parallel goes with --all-nodes or --nodes');
  if (parallel < 1) throw new UsageError(`--parallel takes a number from 1 on, not ${parallel}`);
}

/** What --nodes names, of a command that runs on each of them. */
export const namedNodes = (command: CommandClass, flags: GlobalFlags): readonly string[] | undefined =>
  onManyNodes(command, flags) && flags.nodes !== undefined ? namesIn(flags.nodes) : undefined;

/**
 * The nodes that were asked for. A line on stderr names those of the config file that are no members and so are not asked.
 * Throws DataError for a name that no member has, and what `Cluster.members` throws.
 */
export async function chosenNodes(
  cluster: Cluster,
  { nodes }: GlobalFlags,
  terminal: Pick<Terminal, 'note'>,
): Promise<readonly Node[]> {
  if (nodes !== undefined) return cluster.named(namesIn(nodes));
  const members = await cluster.members();
  const others = cluster.nodes.filter(({ name }) => name.includes('@') && !members.some((node) => node.name === name));
  if (others.length > 0) {
    const all = [...members, ...others].map(({ name }) => name);
    terminal.note(`Not asked, for they are no members of this cluster: ${others.map(({ name }) => name).join(', ')}`);
    terminal.note(`To ask them too, in the place of --all-nodes: --nodes ${all.join(',')}`);
  }
  return members;
}

const namesIn = (nodes: string): readonly string[] =>
  nodes
    .split(',')
    .map((name) => name.trim())
    .filter((name) => name !== '');
