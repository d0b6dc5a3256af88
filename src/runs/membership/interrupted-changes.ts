// The broker changes a quorum queue's replica in three parts: its process, the Raft group and the queue's record. It stops
// between them when the HTTP client goes away, and then refuses every further attempt.
import { type QueueCopies, queueTitle } from '../../checks/survey/queue-copies.ts';
import type { NodeContext } from '../engine/node-turn.ts';
import { atomOf, binaryOf, callInBatches } from '../steps/broker-calls.ts';

/**
 * Lets the next attempt succeed where an interrupted one is in its way. Returns the reason for each queue where that
 * fails. Throws the errors of `callInBatches`.
 */
export async function cleanUpInterruptedChanges(
  context: NodeContext,
  failures: readonly { readonly queue: QueueCopies; readonly message: string }[],
): Promise<ReadonlyMap<QueueCopies, string>> {
  const items = failures
    .filter(({ queue, message }) => queue.type === 'quorum' && /\{already_started,|\bnot_member\b/.test(message))
    .map(({ queue }) => queue);
  return cleanUpQueues(context, items);
}

/** Like `cleanUpInterruptedChanges`, for quorum queues that are known to need it. */
export async function cleanUpQueues(
  context: NodeContext,
  items: readonly QueueCopies[],
): Promise<ReadonlyMap<QueueCopies, string>> {
  const { engine, member } = context;
  const obstacles = new Map<QueueCopies, string>();
  if (items.length === 0) return obstacles;
  // A change that is still in progress causes the same refusal.
  await engine.clock.sleep(3000, engine.signal);
  for await (const outcomes of callInBatches(context, { items, callOf: (queue) => cleanUp(queue, member.name) })) {
    for (const { item, failure } of outcomes) {
      const change = `an unfinished change of the replica of ${queueTitle(item)}`;
      if (failure === undefined) context.note(`cleaned up ${change}`);
      else obstacles.set(item, `cannot clean up ${change}: ${failure}`);
    }
  }
  return obstacles;
}

/**
 * The Raft group decides: the record follows it, and a process outside it is deleted. The consistent query proves that
 * the leader has a majority, and it answers `not_member` only if no change of members is uncommitted.
 * Two queues can have one process name: `c` in `a_b`, and `b_c` in `a`.
 */
const cleanUp = ({ vhost, name }: QueueCopies, node: string): string =>
  `Vhost = ${binaryOf(vhost)}, Name = ${binaryOf(name)}, Node = ${atomOf(node)},
  {ok, Q} = rabbit_amqqueue:lookup(rabbit_misc:r(Vhost, queue, Name)),
  {Group, _} = Server = amqqueue:get_pid(Q), Id = {Group, Node},
  [G || Any <- rabbit_amqqueue:list(), {G, _} <- [amqqueue:get_pid(Any)], G =:= Group] =:= [Group]
    orelse throw(another_queue_has_the_same_process_name),
  {ok, _, {_, LeaderNode} = Leader} = ra:consistent_query(Server, {erlang, is_atom, []}),
  erpc:call(LeaderNode, rabbit_quorum_queue, repair_amqqueue_nodes, [Vhost, Name]),
  Runs = is_pid(rpc:call(Node, erlang, whereis, [Group])),
  {ok, Members, Leader} = ra:members(Leader),
  case Runs andalso not lists:member(Id, Members) of
    true -> {error, not_member} = ra:remove_member(Leader, Id), ra:force_delete_server(quorum_queues, Id);
    false -> ok
  end`;
