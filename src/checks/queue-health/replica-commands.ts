import type { Queue } from '../../api/queues.ts';
import { commandToType } from '../../text/advice.ts';

/** A quorum queue or a stream, and the nodes that have a replica of it. */
export interface Replicated {
  readonly name: string;
  readonly vhost: string;
  readonly type: string;
  readonly members: readonly string[];
}

/** Maximum number of commands of one kind in a message. */
export const maxAdvisedCommands = 5;

/** Gives a node a replica of this queue or stream. */
export const replicaCommand = ({ name, vhost, type }: Omit<Replicated, 'members'>, node: string): string =>
  type === 'stream'
    ? commandToType('add_replica', [name, node], { vhost })
    : commandToType('add_member', [name, node], { vhost });

/** Gives a node a replica of every quorum queue. The equivalent for streams exists only since 4.2.3. */
export const growCommand = (node: string): string => commandToType('grow', [node, 'all']);

/** Gives a node a replica of every quorum queue and every stream. */
export const allReplicasCommand = (node: string): string =>
  commandToType('add-node', [node], { 'with-replicas': true });

/**
 * Advises how to give these queues and streams three replicas, or one per node in a smaller cluster: a line of text,
 * then commands. Replicas on former members are removed first, because they count towards the majority.
 */
export function replicaAdvice(queues: readonly Replicated[], nodes: readonly string[]): readonly string[] {
  const commands = [...removals(queues, nodes), ...additions(queues, nodes)];
  if (commands.length === 0) {
    return ['Every node has a replica of them already. To add a node:', `  ${commandToType('add-node', ['NODE'])}`];
  }
  return [
    'To give them more replicas:',
    ...commands.slice(0, maxAdvisedCommands).map((line) => `  ${line}`),
    ...(commands.length > maxAdvisedCommands ? ['  and likewise for the others'] : []),
  ];
}

/**
 * Adds the members from the queue list to critical queues. RabbitMQ's internal Raft components are not listed: they
 * have a replica on every node.
 */
export const withMembers = (
  critical: readonly Omit<Replicated, 'members'>[],
  queues: readonly Queue[],
  nodes: readonly string[],
): readonly Replicated[] =>
  critical.map(({ name, vhost, type }) => {
    const found = queues.find((queue) => queue.name === name && queue.vhost === vhost);
    return { name, vhost, type: found?.type ?? type, members: found?.members ?? nodes };
  });

function removals(queues: readonly Replicated[], nodes: readonly string[]): readonly string[] {
  const commands = queues.flatMap(({ name, vhost, type, members }) =>
    members
      .filter((node) => !nodes.includes(node))
      .map((gone) =>
        type === 'stream' ? commandToType('delete_replica', [name, gone], { vhost }) : commandToType('shrink', [gone]),
      ),
  );
  return [...new Set(commands)];
}

/** One command for each node that gets replicas. */
function additions(queues: readonly Replicated[], nodes: readonly string[]): readonly string[] {
  const wanted = queues.map((queue) => {
    const free = nodes.filter((node) => !queue.members.includes(node));
    const has = nodes.length - free.length;
    return { queue, free: free.slice(0, Math.max(1, 3 - has)) };
  });
  return nodes.flatMap((node) => {
    const given = wanted.filter(({ free }) => free.includes(node)).map(({ queue }) => queue);
    const [first] = given;
    if (first === undefined) return [];
    if (given.every(({ type }) => type !== 'stream')) return [growCommand(node)];
    return [given.length === 1 ? replicaCommand(first, node) : allReplicasCommand(node)];
  });
}
