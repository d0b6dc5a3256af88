import type { Cluster, Node } from '../cluster/cluster.js';
import { UsageError } from '../errors.js';
import type { CommandClass } from './base-command.js';
import type { GlobalFlags } from './global-flags.js';
import { flag, integer, option, ours } from './input.js';
import type { Terminal } from './terminal.js';

/** Options of commands that can run on several nodes at once. */
export const manyNodesFlags = {
  'all-nodes': ours(flag('run on every cluster member, one result each')),
  nodes: ours(option('run on these members (comma-separated), one result each')),
  parallel: ours(integer('with --all-nodes or --nodes: maximum nodes at a time', undefined)),
};

export type ManyNodes = Pick<GlobalFlags, 'all-nodes' | 'nodes'>;

/**
 * True if the command runs once per node. Rolling operations have their own --nodes, which selects the nodes of a
 * single run.
 */
export const onManyNodes = ({ allNodes }: Pick<CommandClass, 'allNodes'>, flags: ManyNodes): boolean =>
  allNodes === true && (flags['all-nodes'] === true || flags.nodes !== undefined);

/** Throws UsageError for conflicting multi-node options. */
export function checkManyNodes(command: CommandClass, flags: GlobalFlags): void {
  if (command.allNodes !== true) return;
  const { nodes, parallel } = flags;
  if (nodes !== undefined && flags['all-nodes'] === true)
    throw new UsageError('--nodes and --all-nodes cannot be used together');
  if (nodes !== undefined && flags.node !== undefined)
    throw new UsageError('--nodes and --node cannot be used together');
  if (nodes !== undefined && namesIn(nodes).length === 0) throw new UsageError('--nodes needs at least one node name');
  if (parallel === undefined) return;
  if (!onManyNodes(command, flags)) throw new UsageError('--parallel requires --all-nodes or --nodes');
  if (parallel < 1) throw new UsageError(`--parallel takes a positive integer, not ${parallel}`);
}

/** Returns the names in --nodes, if the command runs once per node. */
export const namedNodes = (command: CommandClass, flags: GlobalFlags): readonly string[] | undefined =>
  onManyNodes(command, flags) && flags.nodes !== undefined ? namesIn(flags.nodes) : undefined;

/**
 * Returns the selected nodes. Reports on stderr any configured nodes that are skipped because they are not members.
 * Throws DataError for an unknown member name, and errors from `Cluster.members`.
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
    terminal.note(`Skipped nodes that are not members of this cluster: ${others.map(({ name }) => name).join(', ')}`);
    terminal.note(`To include them, replace --all-nodes with --nodes ${all.join(',')}`);
  }
  return members;
}

const namesIn = (nodes: string): readonly string[] =>
  nodes
    .split(',')
    .map((name) => name.trim())
    .filter((name) => name !== '');
