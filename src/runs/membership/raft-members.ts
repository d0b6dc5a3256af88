import { type QueueCopies, queueTitle } from '../../checks/survey/queue-copies.ts';
import { CheckFailed } from '../../errors.ts';
import { askQueues, type ToolNode } from '../../queues/ask-queues.ts';
import { commandToType } from '../../text/advice.ts';

/**
 * Asks the leaders of these quorum queues, and returns the queues whose Raft group lacks the node. A queue's record is
 * only a copy of that group's members. Throws the errors of `askQueues`, and CheckFailed if a leader does not answer.
 */
export async function findGroupsWithout(
  node: string,
  queues: readonly QueueCopies[],
  via: ToolNode,
): Promise<readonly QueueCopies[]> {
  if (queues.length === 0) return [];
  const records = queues.map(({ vhost, name, type }) => ({ vhost, name, type }));
  const answers = await askQueues(via, records, question);
  return queues.filter((queue) => {
    const { vhost, name } = queue;
    const members = answers({ vhost, name });
    if (members !== undefined) return !members.includes(node);
    throw new CheckFailed(`no leader of ${queueTitle(queue)} confirms the replica on ${node}`, {
      hint: `Check its replicas: ${commandToType('quorum_status', [name], { vhost })}`,
    });
  });
}

/** Each queue without a leader costs two seconds, so the call gives up after a minute. */
const question = `begin
  End = erlang:monotonic_time(second) + 60,
  fun(Q) ->
    true = amqqueue:get_type(Q) =:= rabbit_quorum_queue andalso erlang:monotonic_time(second) < End,
    {ok, RaftMembers, _} = ra:members(amqqueue:get_pid(Q), 2000),
    lists:join(" ", [atom_to_list(N) || {_, N} <- RaftMembers])
  end
end`;
