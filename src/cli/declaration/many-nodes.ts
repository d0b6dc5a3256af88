import type { Cluster, Node } from '../../cluster/cluster.ts';
import { UsageError } from '../../errors.ts';
import type { GlobalFlags } from '../flags/global.ts';
import { flag, integer, option, rabbitctlOnly } from '../flags/input.ts';
import type { Terminal } from '../process/terminal.ts';
import type { CommandClass } from './command.ts';

/** Options of commands that can run on several nodes at once. */
export const manyNodesFlags = {
  'all-nodes': rabbitctlOnly(flag('run on every cluster member, one result each')),
  nodes: rabbitctlOnly(option('run on these members (comma-separated), one result each')),
  parallel: rabbitctlOnly(integer('with --all-nodes or --nodes: maximum nodes at a time', undefined)),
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
  if (nodes !== undefined && splitNodeNames(nodes).length === 0)
    throw new UsageError('--nodes needs at least one node name');
  if (parallel === undefined) return;
  if (!onManyNodes(command, flags)) throw new UsageError('--parallel requires --all-nodes or --nodes');
  if (parallel < 1) throw new UsageError(`--parallel takes a positive integer, not ${parallel}`);
}

/** Returns the names in --nodes, if the command runs once per node. */
export const namedNodes = (command: CommandClass, flags: GlobalFlags): readonly string[] | undefined =>
  onManyNodes(command, flags) && flags.nodes !== undefined ? splitNodeNames(flags.nodes) : undefined;

/**
 * Returns the selected nodes. Reports on stderr any configured nodes that are skipped because they are not members.
 * Throws DataError for an unknown member name, and errors from `Cluster.members`.
 */
export async function selectNodes(
  cluster: Cluster,
  { nodes }: GlobalFlags,
  terminal: Pick<Terminal, 'note'>,
): Promise<readonly Node[]> {
  if (nodes !== undefined) return cluster.named(splitNodeNames(nodes));
  const members = await cluster.members();
  const nonMembers = cluster.nodes.filter(
    ({ name }) => name.includes('@') && !members.some((node) => node.name === name),
  );
  if (nonMembers.length > 0) {
    const all = [...members, ...nonMembers].map(({ name }) => name);
    terminal.note(
      `Skipped nodes that are not members of this cluster: ${nonMembers.map(({ name }) => name).join(', ')}`,
    );
    terminal.note(`To include them, replace --all-nodes with --nodes ${all.join(',')}`);
  }
  return members;
}

const splitNodeNames = (nodes: string): readonly string[] =>
  nodes
    .split(',')
    .map((name) => name.trim())
    .filter((name) => name !== '');
