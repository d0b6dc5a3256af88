import { listQueueRecords, listQueues, type Queue } from '../api/queues.ts';
import type { Node } from '../cluster/cluster.ts';
import { CheckFailed } from '../errors.ts';
import { askQueues, type ToolNode } from './ask-queues.ts';

/**
 * Replaces `members` and `online` of the selected quorum queues and streams with what the node tool finds now. Over
 * HTTP, `online` is a sample or lists the running nodes, whether or not their replicas run. Throws the errors of
 * `askQueues`, and CheckFailed if a queue gives no answer.
 */
export async function withLiveReplicas(
  node: ToolNode,
  queues: readonly Queue[],
  isSelected: (queue: Queue) => boolean,
): Promise<readonly Queue[]> {
  const selected = new Set(queues.filter((queue) => hasReplicas(queue) && isSelected(queue)));
  if (selected.size === 0) return queues;
  const answers = await askQueues(node, [...selected], replicaQuestion);
  return queues.map((queue) => {
    if (!selected.has(queue)) return queue;
    const [members, online] = answers(queue)?.map(nodesIn) ?? [];
    if (members !== undefined && online !== undefined) return { ...queue, members, online };
    throw new CheckFailed(`${node.name} does not report the replicas of ${queue.name} in vhost "${queue.vhost}"`, {
      hint: 'The queue may just have been deleted. Try again.',
    });
  });
}

/**
 * Replaces the leader and mirrors of the selected mirrored queues with what the node tool finds now. With
 * `management.enable_queue_totals`, HTTP misses that a mirror has ended or caught up (3.13.7). Throws like `askQueues`.
 */
export async function withLiveMirrors(
  node: ToolNode,
  queues: readonly Queue[],
  isSelected: (queue: Queue) => boolean,
): Promise<readonly Queue[]> {
  const selected = new Set(queues.filter((queue) => listsMirrors(queue) && isSelected(queue)));
  if (selected.size === 0) return queues;
  const answers = await askQueues(node, [...selected], mirrorQuestion);
  return queues.map((queue) => {
    if (!selected.has(queue)) return queue;
    // A queue that gives no answer may be down, so no mirror counts.
    const [[leader] = [], all = [], synchronised = []] = answers(queue)?.map(nodesIn) ?? [];
    return { ...queue, ...(leader && { node: leader }), slave_nodes: all, synchronised_slave_nodes: synchronised };
  });
}

export const listsMirrors = (queue: Queue): boolean => Array.isArray(queue.synchronised_slave_nodes);

const nodesIn = (list: string): string[] => list.slice(1, -1).split(',').filter(Boolean);

/** Before 3.13, HTTP reports the replicas of a stream only in its statistics. */
export const lacksReplicas = (queue: Queue): boolean =>
  hasReplicas(queue) && !(Array.isArray(queue.members) && Array.isArray(queue.online));

/** Lists all queues with their type and placement. Throws API errors and those of `withLiveReplicas`. */
export async function listPlacements(node: Node): Promise<readonly Queue[]> {
  const columns = ['type', 'node', 'leader', 'members', 'online'];
  const records = await listQueueRecords(node.api, undefined, columns);
  const queues = records.some(lacksReplicas) ? await listQueues(node.api, undefined, columns) : records;
  return withLiveReplicas(node, queues, ({ members }) => !Array.isArray(members));
}

const hasReplicas = ({ type }: Queue): boolean => type === 'quorum' || type === 'stream';

/** Without a stream coordinator, no replica is known to run. The coordinator may also list those of a lost node. */
const replicaQuestion = `fun(Q) ->
  Type = amqqueue:get_type(Q),
  [{members, Members}] = Type:info(Q, [members]),
  [{online, Reported}] = try Type:info(Q, [online]) catch _:_ -> [{online, []}] end,
  Online = [N || N <- Reported, lists:member(N, [node() | nodes()])],
  lists:join(" ", [["[", lists:join(",", [atom_to_list(N) || N <- Nodes]), "]"] || Nodes <- [Members, Online]])
end`;

const mirrorQuestion = `fun(Q) ->
  Lists = [[amqqueue:get_pid(Q)], amqqueue:get_slave_pids(Q), amqqueue:get_sync_slave_pids(Q)],
  lists:join(" ", [["[", lists:join(",", [atom_to_list(node(P)) || P <- Pids]), "]"] || Pids <- Lists])
end`;
